// Keeping a copy of a partition that another broker leads.
#include <algorithm>

#include "weir/record/batches.h"
#include "weir/replication/follower_state.h"
#include "weir/replication/partition.h"

namespace weir::replication {
namespace {

// As far as they can be read; the log checks the rest.
std::vector<FetchedBatch> batches_of(ByteView records) {
  std::vector<FetchedBatch> found;
  record::Batches batches(records);
  for (;;) {
    const Result<std::optional<record::AnyBatch>> batch = batches.next();
    if (!batch || !*batch) return found;
    found.push_back({(*batch)->first_offset(), (*batch)->next_offset(), (*batch)->leader_epoch()});
  }
}

size_t bytes_of(ByteView records, size_t batches) {
  record::Batches rest(records);
  for (size_t i = 0; i < batches; ++i) (void)rest.next();
  return rest.position();
}

}  // namespace

FollowerLog Partition::follower_log() const {
  return {log_.start_offset(), log_.end_offset(), log_.durable_end(), high_watermark_, log_.latest_epoch()};
}

bool Partition::must_begin_following() const { return following_ != nullptr && !following_->has_begun && !cutting_; }

Task<void> Partition::begin_following() {
  WEIR_ASSERT(must_begin_following());
  const LeaderEpoch epoch = leader_epoch_;
  const Result<void> done = co_await change_log(following_->plan.begin(follower_log()), {});
  if (!done) environment_.log.warning("{}-{}: {}", name_.topic, name_.partition, done.error().describe());
  if (done && following_ != nullptr && epoch == leader_epoch_) following_->has_begun = true;
}

std::optional<FetchPosition> Partition::next_fetch() const {
  if (following_ == nullptr || !following_->has_begun || cutting_ || !check_usable()) return std::nullopt;
  // What is not written would go with this process alone.
  if (log_.written_end() < log_.end_offset() || log_.latest_epoch() > leader_epoch_) return std::nullopt;
  return following_->plan.next(follower_log(), log_.options().flush_on_ack, environment_.executor.now());
}

MonoTime Partition::next_fetch_time() const {
  return following_ == nullptr || !check_usable() ? kFarFuture : following_->plan.ready_at();
}

Task<void> Partition::apply_response(FetchPosition requested, LeaderResponse given) {
  if (following_ == nullptr || cutting_ || !check_usable()) co_return;
  const SharedBytes records = given.records.joined();
  FetchOutcome answer{.error = given.error,
                      .diverging = {},
                      .batches = batches_of(records),
                      .log_start = given.log_start,
                      .log_end = given.log_end,
                      .high_watermark = given.high_watermark};
  if (given.diverging) answer.diverging = {*given.diverging, log_.end_offset_for_epoch(given.diverging->leader_epoch)};
  const LogChange change = following_->plan.accept(requested, answer, follower_log(), environment_.executor.now());
  const LeaderEpoch epoch = leader_epoch_;
  const Result<void> done =
      co_await change_log(change, change.append > 0 ? records.slice(0, bytes_of(records, change.append)) : SharedBytes());
  if (done || following_ == nullptr || epoch != leader_epoch_) co_return;
  environment_.log.warning("{}-{} cannot follow broker {}: {}", name_.topic, name_.partition, leader_, done.error().describe());
  (void)following_->plan.accept(requested, {.error = done.error().code()}, follower_log(), environment_.executor.now());
}

// In the order of LogChange.
Task<Result<void>> Partition::change_log(LogChange change, SharedBytes records) {
  if (change.truncate_to) WEIR_CO_CHECK(co_await cut(*change.truncate_to, false));
  if (change.restart_at) WEIR_CO_CHECK(co_await cut(*change.restart_at, true));
  if (!records.empty()) WEIR_CO_CHECK(log_.append_replicated(std::move(records), leader_epoch_));
  if (change.high_watermark) raise_high_watermark(*change.high_watermark);
  if (change.log_start) WEIR_CO_CHECK(co_await log_.advance_start_offset(*change.log_start, high_watermark_));
  co_return Result<void>();
}

// A new role waits for the end of it: the log is not whole meanwhile.
Task<Result<void>> Partition::cut(Offset offset, bool is_anew) {
  WEIR_ASSERT(!cutting_ && !is_leader());
  cutting_ = true;
  Result<void> done;
  if (is_anew) {
    done = co_await log_.truncate_fully_and_start_at(offset);
  } else {
    done = co_await log_.truncate_to(offset);
  }
  high_watermark_ = std::clamp(high_watermark_, log_.start_offset(), log_.end_offset());
  log_.note_high_watermark(high_watermark_);
  cutting_ = false;
  settled_.notify_all();
  co_return done;
}

Task<Result<void>> Partition::wait_persisted(Deadline deadline) {
  const Offset end = log_.end_offset();
  WEIR_CO_CHECK(co_await log_.written(end, deadline));
  if (!log_.options().flush_on_ack) co_return Result<void>();
  co_return co_await log_.durable(end, deadline);
}

}  // namespace weir::replication
