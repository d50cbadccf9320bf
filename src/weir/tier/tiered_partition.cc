#include "weir/tier/tiered_partition.h"

#include "weir/base/backoff.h"
#include "weir/tier/log_restore.h"

namespace weir::tier {
namespace {

using Next = Synchronizer::Next;

constexpr Duration kStepBackoffMin = 100ms;
constexpr Duration kStepBackoffMax = 10s;
constexpr Duration kRecoveryAttemptTimeout = 30s;
constexpr Duration kReadErrorLifetime = 10min;
constexpr Duration kLongTransaction = 5min;

}  // namespace

TieredPartition::TieredPartition(replication::Partition& partition, Bucket& bucket, BucketCheck& check, DownloadCache& cache,
                                 codec::Codecs& codecs, const std::string& directory)
    : partition_(&partition),
      bucket_(bucket),
      codecs_(codecs),
      synchronizer_(bucket, check, codecs, config_, directory, *this),
      reader_(cache, directory),
      trend_(partition, bucket.env.executor.now()) {}

void TieredPartition::update(const TierConfig& config, const metadata::Partition& state) {
  const TierConfig before = std::exchange(config_, config);
  const bool is_new_epoch = std::exchange(epoch_, state.leader_epoch) != state.leader_epoch;
  if (is_new_epoch || before != config) has_work_.set();
  if (!is_new_epoch && before.mode == config.mode) return;
  std::exchange(role_stop_, {}).request_stop();
  manifest_.reset();
  needs_ = {};
  is_caught_up_ = false;
  on_downloaded();

  const storage::Log& log = partition_->log();
  const bool may_be_wiped = !log.is_tiered() && log.start_offset() == log.end_offset() && epoch_ > LeaderEpoch(0);
  if (!partition_->is_leader() || (config.mode == TierMode::kDelete && !has_lost_markers(log)))
    set_recovery(Recovery::kNone);
  else if (may_be_wiped || has_lost_markers(log))
    set_recovery(Recovery::kRequired);
  else if (is_new_epoch && recovery_ == Recovery::kNone &&
           (state.recovery_state == metadata::LeaderRecoveryState::kRecovering || bucket_.is_snapshot_unrecorded))
    set_recovery(Recovery::kAttempt);
}

void TieredPartition::close() {
  partition_ = nullptr;
  role_stop_.request_stop();
  lookups_.notify_all();
}

void TieredPartition::set_recovery(Recovery recovery) {
  WEIR_ASSERT(partition_ != nullptr);
  recovery_ = recovery;
  if (recovery == Recovery::kAttempt) bucket_.env.executor.arm(*this, bucket_.env.executor.now() + kRecoveryAttemptTimeout);
  partition_->set_awaits_remote(recovery != Recovery::kNone);
}

void TieredPartition::on_fire() {
  if (partition_ != nullptr && recovery_ == Recovery::kAttempt) set_recovery(Recovery::kNone);
}

void TieredPartition::on_recovery(bool is_recovering) {
  WEIR_ASSERT(is_recovering || manifest_ != nullptr);
  if (recovery_ != Recovery::kNone) has_work_.set();
  set_recovery(is_recovering ? Recovery::kRequired : Recovery::kNone);
}

void TieredPartition::on_manifest(std::shared_ptr<const Manifest> manifest) {
  manifest_ = std::move(manifest);
  on_downloaded();
}

void TieredPartition::on_downloaded() {
  lookups_.notify_all();
  if (partition_ != nullptr) partition_->on_remote_loaded();
}

void TieredPartition::on_offset_moved() {
  needs_.restart = true;
  has_work_.set();
}

void TieredPartition::on_caught_up() {
  if (!std::exchange(is_caught_up_, true) && !partition_->log().is_tiered()) has_work_.set();
}

Task<Result<void>> TieredPartition::prepare_log(ReplicaRole role) {
  WEIR_CO_TRY(const replication::PartitionRef partition, role.pin());
  storage::Log& log = partition->log();
  if (recovery_ != Recovery::kNone || partition->is_truncating()) co_return Result<void>();
  if (config_.mode == TierMode::kDelete) {
    WEIR_CO_CHECK(co_await log.advance_start_offset(log.local_start_offset(), partition->high_watermark()));
  } else if (partition->is_leader() || is_caught_up_ || log.start_offset() < partition->high_watermark()) {
    WEIR_CO_CHECK(co_await log.set_tiered(true));
  }
  co_return co_await synchronizer_.local().roll_if_due(role);
}

Task<Result<Next>> TieredPartition::step(ReplicaRole role) {
  const bool is_leader = partition_->is_leader();
  // On a full disk this fails, and only the following work can free space.
  const Result<void> prepared = co_await prepare_log(role);
  WEIR_CO_CHECK(role.pin());
  Next next = Next::kFinish;
  if (bucket_.store != nullptr || config_.mode != TierMode::kDelete) {
    Task<Result<Next>> work = is_leader ? synchronizer_.lead(role) : synchronizer_.follow(role, std::exchange(needs_, {}));
    WEIR_CO_TRY(next, co_await std::move(work));
  }
  if (next != Next::kRepeat) WEIR_CO_CHECK(prepared);
  if (next != Next::kFinish) co_return next;
  WEIR_CO_TRY(const replication::PartitionRef partition, role.pin());
  WEIR_CO_CHECK(co_await partition->log().set_tiered(false));
  co_return next;
}

void TieredPartition::report(const Result<Next>& outcome) {
  const storage::TopicPartition& name = partition_->name();
  if (outcome) {
    if (error_ && *outcome == Next::kWait) bucket_.env.log.info("{}-{}: tiered storage works again", name.topic, name.partition);
    error_.reset();
    if (*outcome != Next::kRepeat) working_since_.reset();
    return;
  }
  if (outcome.error().code() == ErrorCode::kCancelled) return;
  if (error_ != outcome.error())
    bucket_.env.log.warning("{}-{}: tiered storage: {}", name.topic, name.partition, outcome.error().describe());
  error_ = outcome.error();
  if (recovery_ == Recovery::kAttempt) set_recovery(Recovery::kNone);
  on_downloaded();
}

Task<void> TieredPartition::run(std::shared_ptr<TieredPartition> self) {
  runtime::Executor& executor = self->bucket_.env.executor;
  self->reader_.set_observer(self);
  for (Duration backoff = kStepBackoffMin; self->partition_ != nullptr;) {
    const ReplicaRole role = self->current_role();
    self->has_work_.reset();
    self->reader_.drop_idle(executor.now());
    if (!self->working_since_) self->working_since_ = executor.now();
    const bool may_skip_offsets = self->needs_.restart || self->recovery_ != Recovery::kNone;
    const Result<Next> next = co_await self->step(role);
    if (role.stop().stop_requested()) continue;
    self->report(next);
    if (may_skip_offsets) self->trend_ = {*self->partition_, executor.now()};
    self->trend_.sample(*self->partition_, executor.now());
    const Duration interval = self->config_.task_interval;
    backoff =
        next ? kStepBackoffMin : Backoff{kStepBackoffMin, std::clamp(interval, kStepBackoffMin, kStepBackoffMax)}.next(backoff);
    if (!next) {
      (void)co_await runtime::sleep_until(executor, executor.now() + backoff, role.stop());
    } else if (*next == Next::kWait) {
      (void)co_await self->has_work_.wait(executor, Deadline::at(executor.now() + interval), role.stop());
    } else if (*next == Next::kFinish) {
      self->partition_->set_remote(nullptr);
      self->close();
    }
  }
}

// Followers take the log start offset from their leader.
Task<Result<int>> TieredPartition::apply_retention(storage::RetentionHold* hold) {
  if (partition_ == nullptr || !partition_->is_leader() || recovery_ != Recovery::kNone) co_return 0;
  co_return co_await synchronizer_.local().apply_retention(current_role(), manifest_, hold);
}

Result<bool> TieredPartition::has_manifest() {
  if (partition_ == nullptr) return fail(ErrorCode::kNotLeaderOrFollower);
  if (manifest_ != nullptr) return true;
  needs_.manifest = true;
  has_work_.set();
  if (error_) return fail(ErrorCode::kKafkaStorageError, error_->describe());
  return false;
}

std::unexpected<Error> TieredPartition::fail_read(const Error& cause, Offset offset) {
  const MonoTime now = bucket_.env.executor.now();
  const storage::TopicPartition& name = partition_->name();
  if (cause.code() != ErrorCode::kCancelled && (!read_error_ || now - read_error_->at > kReadErrorLifetime))
    bucket_.env.log.error("{}-{}: cannot read offset {} from tiered storage: {}", name.topic, name.partition, offset,
                          cause.describe());
  read_error_ = {cause.describe(), offset, now};
  needs_.manifest = true;  // a follower's copy may be out of date
  return fail(ErrorCode::kKafkaStorageError, cause.describe());
}

Result<std::optional<replication::RemoteRead>> TieredPartition::read(Offset from, Offset below, size_t bytes_max,
                                                                     bool at_least_one_batch) {
  WEIR_TRY(const bool is_known, has_manifest());
  if (!is_known) return std::nullopt;
  if (from < manifest_->start) return fail(ErrorCode::kOffsetOutOfRange);
  if (from >= manifest_->end()) return fail_read({ErrorCode::kNotFound, "the manifest does not list these records"}, from);
  auto found = reader_.read(*manifest_, from, below, bytes_max, at_least_one_batch, bucket_.env.executor.now());
  if (!found) return fail_read(found.error(), from);
  if (*found && read_error_ && from <= read_error_->offset && read_error_->offset < (*found)->batches.next_offset)
    read_error_.reset();
  return found;
}

Task<Result<std::optional<storage::TimestampOffset>>> TieredPartition::find_timestamp(TimestampMs target, Offset from,
                                                                                      Offset below, Deadline deadline) {
  for (RemoteReader::Search search{target, below, {from}};;) {
    WEIR_CO_TRY(const bool is_known, has_manifest());
    if (is_known) {
      const Result<bool> has_ended = reader_.advance(*manifest_, search, codecs_);
      if (!has_ended) co_return fail_read(has_ended.error(), search.cursor.offset);
      if (*has_ended && !search.found && manifest_->end() < below)
        co_return fail_read({ErrorCode::kNotFound, "the manifest does not list these records"}, manifest_->end());
      if (*has_ended) co_return search.found;
    }
    WEIR_CO_CHECK(co_await lookups_.wait(bucket_.env.executor, deadline));
  }
}

Task<Result<replication::RemoteExtent>> TieredPartition::extent(Deadline deadline) {
  replication::RemoteExtent extent;
  if (config_.mode == TierMode::kDelete) co_return extent;
  for (;;) {
    WEIR_CO_TRY(const bool is_known, has_manifest());
    if (is_known) break;
    WEIR_CO_CHECK(co_await lookups_.wait(bucket_.env.executor, deadline));
  }
  for (const RemoteSegment& segment : manifest_->segments)
    extent = {segment.end, std::max(extent.largest_timestamp, segment.largest_timestamp)};
  co_return extent;
}

replication::RemoteStatus TieredPartition::status() const {
  const MonoTime now = bucket_.env.executor.now();
  replication::RemoteStatus status;
  if (manifest_ != nullptr && partition_->is_leader()) status.tiered_bytes = manifest_->bytes();
  status.pending_bytes = partition_->log().bytes_from(manifest_ != nullptr ? manifest_->end() : Offset(0));
  const Offset stable = partition_->last_stable_offset();
  if (partition_->is_leader() && config_.mode == TierMode::kCopy &&
      trend_.held_for(stable, now) > std::min(config_.roll_interval, kLongTransaction))
    status.blocked_bytes = partition_->log().bytes_from(stable);
  status.write_rate = trend_.write_rate(partition_->log(), now);
  status.waiting = now - working_since_.value_or(now);
  if (error_)
    status.error = error_->describe();
  else if (bucket_.conflict)
    status.error = bucket_.conflict->message();
  if (read_error_ && now - read_error_->at <= kReadErrorLifetime && read_error_->offset >= partition_->log_start_offset())
    status.read_error = read_error_->text;
  return status;
}

}  // namespace weir::tier
