// The entry points of a partition that follows another broker. FollowerState makes the decisions, and this file applies them to
// the log. The leader epoch can change during any co_await.
#include <algorithm>
#include <string_view>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/internal_topics.h"
#include "weir/replication/follower_state.h"
#include "weir/replication/partition.h"

namespace weir::replication {
namespace {

bool is_coordinator_topic(std::string_view topic) {
  return topic == kOffsetsTopic || topic == kTransactionsTopic || topic == kShareStateTopic;
}

}  // namespace

// A replica that a reassignment is adding may have found a log from an earlier assignment, for which nothing was retained.
void Partition::update_initial_copy(const metadata::Partition& state, bool is_first_state) {
  if (is_leader()) {
    if (!initial_copy_.is_active()) return;
    initial_copy_.finish();
    note_high_watermark();
  } else if (is_first_state &&
             (log_.noted_high_watermark() <= log_.start_offset() || std::ranges::contains(state.adding_replicas, self_))) {
    initial_copy_.begin();
  }
}

bool Partition::must_begin_following() const {
  return follower_state_ != nullptr && !follower_state_->is_initialized() && !truncating_;
}

Task<void> Partition::begin_following() {
  WEIR_ASSERT(must_begin_following());
  const LeaderEpoch epoch = leader_epoch_;
  LogUpdate update{follower_state_->begin(high_watermark_), {}};
  const Result<void> done = co_await update_log(std::move(update));
  if (!done) environment_.log.warning("{}-{}: {}", name_.topic, name_.partition, done.error().describe());
  if (done && follower_state_ != nullptr && epoch == leader_epoch_) follower_state_->mark_initialized();
}

std::optional<FetchPosition> Partition::next_fetch() const {
  if (follower_state_ == nullptr || truncating_ || !check_usable()) return std::nullopt;
  return follower_state_->next_fetch(high_watermark_);
}

MonoTime Partition::next_fetch_time() const {
  return follower_state_ == nullptr || !check_usable() ? kFarFuture : follower_state_->ready_at();
}

Task<void> Partition::apply_response(FetchPosition requested, LeaderResponse response) {
  if (follower_state_ == nullptr || truncating_ || !check_usable()) co_return;
  flush_offset_ = std::max(flush_offset_, response.flush_offset);
  update_flush_mode();
  LogUpdate update = follower_state_->handle_response(requested, response, high_watermark_);
  if (remote_ != nullptr && requested.leader_epoch == leader_epoch_ && requested.offset == log_.end_offset()) {
    if (response.error == ErrorCode::kOffsetMovedToTieredStorage) remote_->on_offset_moved();
    if (update.change.is_accepted && response.high_watermark == log_.end_offset()) remote_->on_caught_up();
  }
  const LeaderEpoch epoch = leader_epoch_;
  const BrokerId leader = leader_;
  const auto progress = [&] {
    return InitialCopy::Response{leader, response.high_watermark, log_.start_offset(), log_.end_offset()};
  };
  bool is_copying = initial_copy_.is_active() && update.change.is_accepted;
  if (is_copying && rules_.keys_required && initial_copy_.must_restart(progress())) {
    environment_.log.info("{}-{}: restarting the initial copy from broker {}, because a compacted log must come from one replica",
                          name_.topic, name_.partition, leader_);
    update = {{.restart_at = log_.start_offset()}, {}};
    is_copying = false;
  }
  const Result<void> done = co_await update_log(std::move(update));
  if (is_copying) {
    initial_copy_.on_copied(progress());
    note_high_watermark();
  }
  if (done || follower_state_ == nullptr || epoch != leader_epoch_) co_return;
  // The log directory reports a full disk once, for all its partitions.
  if (done.error().code() != ErrorCode::kKafkaStorageError || !log_.is_disk_full()) {
    environment_.log.warning("cannot replicate {}-{} from broker {}: {}", name_.topic, name_.partition, leader_,
                             done.error().describe());
  }
  follower_state_->on_update_failed(requested, done.error().code(), high_watermark_);
}

// Applies the fields of LogChange in the order of their declaration.
Task<Result<void>> Partition::update_log(LogUpdate update) {
  const LogChange& change = update.change;
  if (change.truncate_to) WEIR_CO_CHECK(co_await truncate(*change.truncate_to, false));
  if (change.restart_at) WEIR_CO_CHECK(co_await truncate(*change.restart_at, true));
  Result<Offset> appended = log_.end_offset();
  if (!update.records.empty()) {
    // Coordinators write to the disk reserve on the leader, so the followers that they wait for must do the same.
    const bool may_use_reserve = is_required_follower() && is_coordinator_topic(name_.topic);
    appended = log_.append_replicated(std::move(update.records), leader_epoch_, may_use_reserve, update.checksums);
  }
  // The log start offset advances even if the append has failed, because deleting records is how a full disk gets space.
  if (change.high_watermark) raise_high_watermark(std::min(*change.high_watermark, log_.end_offset()));
  if (change.log_start) {
    WEIR_CO_CHECK(co_await log_.advance_start_offset(std::min(*change.log_start, high_watermark_), high_watermark_));
  }
  if (!appended) co_return fail(appended.error());
  co_return Result<void>();
}

// The log is inconsistent during a truncation, so a role change waits for it.
Task<Result<void>> Partition::truncate(Offset offset, bool restart) {
  WEIR_ASSERT(!truncating_ && !is_leader());
  truncating_ = true;
  Result<void> done;
  if (restart) {
    done = co_await log_.truncate_fully_and_start_at(offset);
  } else {
    if (offset < high_watermark_ && leader_ != kNoBroker) {
      environment_.log.warning("{}-{}: truncating committed records from offset {} to {}, because the leader does not have them",
                               name_.topic, name_.partition, offset, high_watermark_);
    }
    done = co_await log_.truncate_to(offset);
  }
  end_truncation();
  co_return done;
}

void Partition::end_truncation() {
  high_watermark_ = std::clamp(high_watermark_, log_.local_start_offset(), log_.end_offset());
  saved_start_offset_ = std::min(saved_start_offset_, log_.start_offset());
  note_high_watermark();
  truncating_ = false;
  truncation_waiters_.notify_all();
}

void Partition::on_start_offset_saved(Offset start) { saved_start_offset_ = std::min(start, log_.start_offset()); }

Task<Result<void>> Partition::wait_persisted(Deadline deadline) {
  const Offset end = log_.end_offset();
  WEIR_CO_CHECK(co_await log_.written(end, deadline));
  if (!log_.options().flush_on_ack) co_return Result<void>();
  co_return co_await log_.durable(end, deadline);
}

}  // namespace weir::replication
