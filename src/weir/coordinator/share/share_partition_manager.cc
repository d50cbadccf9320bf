#include "weir/coordinator/share/share_partition_manager.h"

namespace weir::coordinator::share {
namespace {

// What cannot be saved for so long is forgotten: the state is as it was saved last.
constexpr Duration kForgetLatest = 30s;
constexpr Duration kForgetPause = 100ms;

}  // namespace

void VerdictCounts::add(std::span<const Acknowledgement> batches) {
  const auto count = [&](int8_t verdict, int64_t records) {
    if (verdict == static_cast<int8_t>(Verdict::kAccept)) accepted += records;
    if (verdict == static_cast<int8_t>(Verdict::kRelease)) released += records;
    if (verdict == static_cast<int8_t>(Verdict::kReject)) rejected += records;
  };
  for (const Acknowledgement& batch : batches) {
    if (batch.verdicts.size() == 1) {
      count(batch.verdicts[0], batch.last - batch.first + 1);
      continue;
    }
    for (const int8_t verdict : batch.verdicts) count(verdict, 1);
  }
}

SharedPartitions::SharedPartitions(SharePlace place, const Options& options)
    : place_(place), planted_(options.planted), sessions_(options.sessions_max, *this), tasks_(place.environment.executor) {}

template <typename Visit>
void SharedPartitions::for_each_of(std::string_view group, Visit visit) {
  auto it = partitions_.lower_bound({std::string(group), kZeroUuid, PartitionIndex(INT32_MIN)});
  while (it != partitions_.end() && it->first.group == group) visit(it++);
}

void SharedPartitions::close(SessionRef session) {
  if (!sessions_.close(*session)) return;
  let_go(*session);
  if (!resigned_ && !sessions_.has_group(session->key.group))
    tasks_.spawn(&SharedPartitions::forget_group, this, session->key.group);
}

void SharedPartitions::let_go(const Session& session) {
  if (sessions_.has(session.key)) return;
  for_each_of(session.key.group, [&](auto it) { it->second->release(session.holder); });
}

// Nobody of the group reads here: an administrator may set its positions now.
Task<void> SharedPartitions::forget_group(SharedPartitions* self, std::string group) {
  runtime::Executor& executor = self->place_.environment.executor;
  const MonoTime latest = executor.now() + kForgetLatest;
  for (;;) {
    if (self->sessions_.has_group(group)) co_return;
    bool is_done = true;
    self->for_each_of(group, [&](auto it) {
      if (!it->second->is_idle() && executor.now() < latest) {
        is_done = false;
        return;
      }
      it->second->close(ErrorCode::kNotLeaderOrFollower);
      self->partitions_.erase(it);
    });
    if (is_done) co_return;
    const Result<void> slept = co_await runtime::sleep_until(executor, executor.now() + kForgetPause, self->stop_.token());
    if (!slept) co_return;
  }
}

Result<SharedPartitions::Ref> SharedPartitions::find(const ShareKey& key) {
  if (resigned_) return fail(ErrorCode::kNotLeaderOrFollower);
  const replication::PartitionRef partition = place_.partitions.find(key.topic, key.partition);
  if (!partition) return fail(place_.partitions.absence(key.topic, key.partition));
  WEIR_CHECK(partition->check_leader(kNoLeaderEpoch));
  Ref& known = partitions_[key];
  if (known && !known->is_closed() && known->epoch() == partition->leader_epoch()) return known;
  if (known) known->close(ErrorCode::kNotLeaderOrFollower);
  known = std::make_shared<SharedPartition>(place_, tasks_, key, partition->leader_epoch(), planted_);
  return known;
}

void SharedPartitions::resign() {
  resigned_ = true;
  stop_.request_stop();
  for (const auto& [key, partition] : partitions_) partition->close(ErrorCode::kNotLeaderOrFollower);
}

Task<void> SharedPartitions::stop() {
  (void)co_await tasks_.join();
  partitions_.clear();
}

}  // namespace weir::coordinator::share
