#include "weir/streams/job/store_schedule.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"

namespace weir::streams {
namespace {

// With many jobs, those that have only views share this rate of stores, because each store is followed by an fsync.
constexpr Duration kStoreIntervalPerSubscription = 100ms;
constexpr Duration kStoreIntervalMax = 10s;
// With the log in a topic, other nodes read views from it, so the interval is short and independent of the number of jobs.
constexpr Duration kTopicStoreInterval = 100ms;
// While a record is being appended, epochs continue for this long. Then the job prepares the next record and waits.
constexpr Duration kAppendOverlapMax = 1s;
// A busy job with little state would otherwise compact its log after every megabyte.
constexpr Duration kCompactionIntervalMin = 10s;

}  // namespace

bool StoreSchedule::end_epoch(const std::optional<StoreDemand>& demand, bool is_compacting, MonoTime now) {
  const bool stores = std::exchange(has_part_, false) || is_compacting || (demand && due(*demand, now) <= now);
  has_deferred_ = place_ == Place::kTopic && demand && !stores;
  return stores;
}

MonoTime StoreSchedule::due(const StoreDemand& demand, MonoTime now) const {
  if (demand.must_not_wait) return now;
  return place_ == Place::kTopic ? due_in_topic(demand, now) : due_in_directory(demand, now);
}

MonoTime StoreSchedule::due_in_directory(const StoreDemand& demand, MonoTime now) const {
  if (demand.is_awaited) return now;
  const Duration share = static_cast<int64_t>(demand.view_subscriptions) * kStoreIntervalPerSubscription;
  if (share > sync_interval_) return demand.is_first ? now : stored_at_ + std::min(share, kStoreIntervalMax);
  // Each store of a downstream job forces its upstream jobs to sync.
  const bool waits = demand.is_catching_up || (demand.reads_other_jobs && !demand.has_unsynced_output);
  return waits ? stored_at_ + sync_interval_ : now;
}

MonoTime StoreSchedule::due_in_topic(const StoreDemand& demand, MonoTime now) const {
  if (demand.is_appending) return stored_at_ + kAppendOverlapMax;
  if (demand.is_awaited || demand.has_unsynced_output) return now;
  return stored_at_ + (demand.is_catching_up ? sync_interval_ : kTopicStoreInterval);
}

void StoreSchedule::on_compaction(MonoTime now) {
  WEIR_ASSERT(may_compact(now) && !has_part_);
  next_compaction_at_ = now + kCompactionIntervalMin;
}

}  // namespace weir::streams
