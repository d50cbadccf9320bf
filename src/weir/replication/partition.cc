#include "weir/replication/partition.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "weir/record/batch.h"
#include "weir/record/gap.h"
#include "weir/replication/follower_state.h"

namespace weir::replication {

void PartitionWatch::on_committed(const Partition& /*partition*/) { on_progress(); }

Partition::Partition(runtime::Environment& environment, storage::TopicPartition name, Uuid topic_id, storage::Log& log,
                     IsrProposer* proposer)
    : environment_(environment),
      name_(std::move(name)),
      topic_id_(topic_id),
      log_(log),
      saved_start_offset_(log.start_offset()),
      flush_offset_(log.end_offset()),
      proposer_(proposer) {
  log_.observe(this);
}

Partition::~Partition() {
  WEIR_ASSERT(references_ == 0, references_);
  // A retired partition must not touch its log, which may already be destroyed.
  if (!retired_) log_.observe(nullptr);
}

void Partition::apply(const metadata::Partition& state, BrokerId self) {
  WEIR_ASSERT(!retired_ && !truncating_);
  WEIR_ASSERT(state.leader_epoch >= leader_epoch_, state.leader_epoch, leader_epoch_);
  const bool led_before = is_leader();
  const LeaderEpoch epoch_before = leader_epoch_;
  const size_t isr_before = isr_size_;
  const bool is_first_state = self_ == kNoBroker;
  self_ = self;
  leader_ = state.leader;
  leader_epoch_ = state.leader_epoch;
  replica_count_ = state.replicas.size();
  adding_replica_count_ = state.adding_replicas.size();
  isr_size_ = state.isr.size();
  is_in_isr_ = std::ranges::contains(state.isr, self);
  const bool has_new_role = led_before != is_leader() || epoch_before != leader_epoch_;
  environment_.log.debug("{}-{}: leader {}, leader epoch {}, ISR {}, log end offset {}", name_.topic, name_.partition, leader_,
                         leader_epoch_, fmt::join(state.isr, ","), log_.written_end());
  if (has_new_role) {
    leader_state_.reset();
    follower_state_.reset();
    flush_offset_ = std::min(flush_offset_, log_.end_offset());
  }
  // Restore the high watermark that was checkpointed before the last shutdown.
  high_watermark_ = std::max(high_watermark_, std::min(log_.noted_high_watermark(), log_.written_end()));
  update_initial_copy(state, is_first_state);
  if (is_leader()) {
    if (has_new_role) log_.begin_epoch(leader_epoch_);
    apply_leader_state(state, has_new_role);
  } else if (leader_ != kNoBroker && follower_state_ == nullptr) {
    follower_state_ = std::make_unique<FollowerState>(environment_.executor, log_, leader_epoch_);
  }
  if (follower_state_ != nullptr) follower_state_->set_required(is_required_follower());
  update_flush_mode();
  advance_high_watermark();
  WEIR_ASSERT(leader_state_ == nullptr || follower_state_ == nullptr, name_.topic, name_.partition);
  if (has_new_role || isr_before != isr_size_) wake_all();
}

void Partition::configure(const PartitionConfig& config) {
  storage::LogOptions options = config.log;
  options.flush_on_ack = log_.options().flush_on_ack;
  log_.set_options(options);
  flush_setting_ = config.flush_on_ack;
  rules_ = config.rules;
  record_bytes_max_ = config.record_bytes_max;
  rejects_producers_ = config.rejects_producers;
  mirror_ = config.mirror;
  hold_policy_ = config.hold;
  commit_rules_.min_insync_replicas = config.min_insync_replicas;
  commit_rules_.lag_max = config.lag_max;
  if (follower_state_ != nullptr) follower_state_->set_required(is_required_follower());
  update_flush_mode();
  // Before the first apply() the role is unknown, and records above the checkpointed high watermark may be uncommitted.
  if (self_ != kNoBroker) advance_high_watermark();
}

// The log flushes after every write for as long as this replica counts only its durable records.
void Partition::update_flush_mode() {
  // A leader also waits for the fsyncs of its followers.
  const Offset flushed = is_leader() ? high_watermark_ : log_.durable_end();
  commit_rules_.flush_on_ack = flushed < flush_offset() ? metadata::FlushOnAck::kAlways : flush_setting_;
  const bool is_needed = leader_state_ ? leader_state_->requires_sync() : requires_sync(commit_rules_.flush_on_ack, isr_size_);
  if (log_.options().flush_on_ack == is_needed) return;
  storage::LogOptions options = log_.options();
  options.flush_on_ack = is_needed;
  log_.set_options(options);
}

Task<void> Partition::wait_for_truncation() {
  while (truncating_) (void)co_await truncation_waiters_.wait(environment_.executor);
}

void Partition::retire(ErrorCode reason) {
  if (retired_) return;
  retired_ = true;
  retired_reason_ = reason;
  log_.observe(nullptr);
  if (const std::shared_ptr<RemoteLog> remote = std::exchange(remote_, nullptr)) remote->close();
  wake_all();
}

Task<void> Partition::wait_unreferenced() {
  WEIR_ASSERT(retired_);
  while (references_ > 0) (void)co_await unreferenced_.wait(environment_.executor);
}

Result<void> Partition::check_usable() const {
  if (retired_) return fail(retired_reason_);
  if (log_.failure()) return fail(ErrorCode::kKafkaStorageError, log_.failure()->message());
  if (awaits_remote_) return fail(ErrorCode::kKafkaStorageError, "the leader is recovering this partition from tiered storage");
  return {};
}

Result<void> Partition::check_leader(LeaderEpoch expected) const {
  WEIR_CHECK(check_usable());
  if (expected != kNoLeaderEpoch) {
    if (expected < leader_epoch_) return fail(ErrorCode::kFencedLeaderEpoch);
    if (expected > leader_epoch_) return fail(ErrorCode::kUnknownLeaderEpoch);
  }
  if (!is_leader()) return fail(ErrorCode::kNotLeaderOrFollower);
  return {};
}

bool Partition::meets_min_isr() const {
  return isr_size_ >= std::min(static_cast<size_t>(std::max(commit_rules_.min_insync_replicas, 1)), replica_count_);
}

Result<storage::AppendResult> Partition::append(SharedBytes batch, const storage::AppendInfo& info, int acks, bool must_flush) {
  WEIR_CHECK(check_leader(kNoLeaderEpoch));
  if (mirror_ != nullptr) return fail(mirror_error(info.origin));
  if (acks == -1 && !meets_min_isr()) {
    return fail(ErrorCode::kNotEnoughReplicas, fmt::format("only {} of {} replicas are in sync, but min.insync.replicas is {}",
                                                           isr_size_, replica_count_, commit_rules_.min_insync_replicas));
  }
  storage::AppendInfo stamped = info;
  stamped.leader_epoch = leader_epoch_;
  // A commit marker that survives a power failure without the records of its transaction would break atomicity.
  must_flush = must_flush || record::BatchHeader::unchecked(batch).is_transactional();
  WEIR_TRY(const storage::AppendResult appended, log_.append(std::move(batch), stamped));
  if (must_flush) {
    flush_offset_ = std::max(flush_offset_, appended.last_offset.next());
    update_flush_mode();
  }
  return appended;
}

Result<void> Partition::check_leader_in_epoch(LeaderEpoch epoch) const {
  WEIR_CHECK(check_usable());
  if (leader_epoch_ != epoch || !is_leader()) return fail(ErrorCode::kNotLeaderOrFollower);
  return {};
}

// Check the epoch before the offset: in another epoch, a different record can have that offset.
Task<Result<void>> Partition::wait_committed(Offset last, LeaderEpoch epoch, Deadline deadline) {
  WEIR_ASSERT(epoch <= leader_epoch_, epoch, leader_epoch_);
  while (leader_epoch_ != epoch || high_watermark_ <= last) {
    WEIR_CO_CHECK(check_leader_in_epoch(epoch));
    WEIR_ASSERT(last < log_.end_offset(), last, log_.end_offset());
    if (!meets_min_isr()) co_return fail(ErrorCode::kNotEnoughReplicasAfterAppend);
    const Result<void> woken = co_await progress_.wait(environment_.executor, deadline);
    if (!woken && high_watermark_ <= last) co_return fail(ErrorCode::kRequestTimedOut);
  }
  co_return Result<void>();
}

Task<Result<void>> Partition::wait_written(Offset last, LeaderEpoch epoch, Deadline deadline) {
  // Without followers, acks=1 promises that a consumer can read the record, so wait for the high watermark.
  if (leader_state_ == nullptr) co_return co_await wait_committed(last, epoch, deadline);
  while (leader_epoch_ != epoch || log_.written_end() <= last) {
    WEIR_CO_CHECK(check_leader_in_epoch(epoch));
    const Result<void> woken = co_await progress_.wait(environment_.executor, deadline);
    if (!woken && log_.written_end() <= last) co_return fail(ErrorCode::kRequestTimedOut);
  }
  co_return Result<void>();
}

Offset Partition::log_start_offset() const { return log_.start_offset(); }
Offset Partition::log_end_offset() const { return log_.end_offset(); }
Offset Partition::last_stable_offset() const { return log_.last_stable_offset(high_watermark_); }

Offset Partition::readable_end(Isolation isolation) const {
  return isolation == Isolation::kReadCommitted ? last_stable_offset() : high_watermark_;
}

FetchedRecords Partition::without_records(bool with_aborted) const {
  FetchedRecords fetched;
  fetched.high_watermark = high_watermark_;
  fetched.last_stable_offset = last_stable_offset();
  fetched.log_start_offset = log_start_offset();
  if (with_aborted) fetched.aborted.emplace();
  return fetched;
}

void Partition::add_batches(FetchedRecords& fetched, Offset from, storage::ReadResult read, bool has_room) const {
  if (read.bytes == 0 && read.next_offset > from && has_room) {
    read.slices.push_back(record::batch_without_records(from, read.next_offset, log_.epoch_at(from)));
    read.bytes = record::kHeaderBytes;
  }
  fetched.slices = std::move(read.slices);
  fetched.bytes = read.bytes;
}

Task<Result<FetchedRecords>> Partition::read(Offset from, ReadBounds bounds, size_t bytes_max, bool at_least_one_batch) {
  FetchedRecords fetched = without_records(bounds.with_aborted);
  if (from < fetched.log_start_offset || from > log_end_offset()) co_return fail(ErrorCode::kOffsetOutOfRange);
  const Offset below = bounds.end;
  if (from >= below || (bytes_max == 0 && !at_least_one_batch)) co_return fetched;

  Offset next_offset;
  WEIR_CO_TRY(std::optional<storage::ReadResult> cached, log_.read_tail(from, below, bytes_max, at_least_one_batch));
  std::optional<storage::LogRange> range;
  if (!cached && from < bounds.file_range_end) range = co_await log_.find_range(from, bounds.file_range_end, bytes_max);
  if (range) {
    fetched.bytes = range->file.size;
    fetched.file = std::move(range->file);
    next_offset = range->next_offset;
  } else {
    if (!cached) {
      WEIR_CO_TRY(cached, co_await log_.read(from, below, bytes_max, at_least_one_batch));
    }
    next_offset = cached->next_offset;
    add_batches(fetched, from, std::move(*cached), at_least_one_batch || bytes_max >= record::kHeaderBytes);
  }
  if (fetched.aborted && fetched.bytes > 0) {
    WEIR_CO_TRY(fetched.aborted, co_await log_.aborted_transactions(from, next_offset));
  }
  co_return fetched;
}

Task<Result<Offset>> Partition::delete_records(Offset target, Deadline deadline) {
  WEIR_CO_CHECK(check_leader(kNoLeaderEpoch));
  WEIR_CO_CHECK(check_writable());
  // An empty cleanup.policy allows it: Kafka rejects the request only for topics that are compacted and not deleted.
  if (!log_.options().cleanup_delete && rules().keys_required) {
    co_return fail(ErrorCode::kPolicyViolation,
                   fmt::format("cannot delete records from compacted topic {}: its cleanup.policy does not include \"delete\"",
                               name_.topic));
  }
  if (target == kNoOffset) target = high_watermark_;
  if (target < Offset(0) || target > high_watermark_) {
    co_return fail(ErrorCode::kOffsetOutOfRange, fmt::format("offset {} of {}-{} is out of range: expected 0 to {}", target,
                                                             name_.topic, name_.partition, high_watermark_));
  }
  const Result<void> moved = co_await log_.advance_start_offset(target, high_watermark_, deadline);
  if (!moved && moved.error().code() == ErrorCode::kDeadlineExceeded) co_return fail(ErrorCode::kRequestTimedOut);
  if (!moved) co_return fail(moved.error());
  co_return log_start_offset();
}

Task<Result<Offset>> Partition::wait_low_watermark(Offset target, LeaderEpoch epoch, Deadline deadline, runtime::StopToken stop) {
  constexpr Duration kRecheckInterval = 1s;  // nothing notifies the waiters when a follower becomes silent
  runtime::Executor& executor = environment_.executor;
  for (;;) {
    WEIR_CO_CHECK(check_leader_in_epoch(epoch));
    const Offset lowest = leader_state_ ? leader_state_->low_watermark(high_watermark_) : log_start_offset();
    if (lowest >= target) co_return lowest;
    if (stop.stop_requested() || executor.now() >= deadline.when) co_return fail(ErrorCode::kRequestTimedOut);
    const Deadline recheck = Deadline::at(std::min(deadline.when, executor.now() + kRecheckInterval));
    (void)co_await low_watermark_waiters_.wait(executor, recheck, stop);
  }
}

void Partition::on_written(Offset written_end) {
  if (leader_state_) {
    leader_state_->on_written(written_end);
    follower_watches_.for_each([](PartitionWatch& watch) { watch.on_progress(); });
  }
  if (!log_.options().flush_on_ack) advance_high_watermark();
  progress_.notify_all();
}

void Partition::on_durable(Offset) {
  if (log_.options().flush_on_ack) advance_high_watermark();
  if (leader_state_ && leader_state_->is_shrink_awaiting_sync()) schedule_isr_check();
}

void Partition::on_start_moved(Offset) { wake_all(); }

void Partition::on_failed(const Error& error) {
  environment_.log.error("{}-{} failed: {}", name_.topic, name_.partition, error.describe());
  wake_all();
}

void Partition::advance_high_watermark() {
  if (!is_leader()) return;
  // A sole replica commits everything that it has stored.
  const Offset stored = log_.options().flush_on_ack ? log_.durable_end() : log_.written_end();
  raise_high_watermark(leader_state_ ? leader_state_->high_watermark(high_watermark_) : stored);
  if (commit_rules_.flush_on_ack == flush_setting_ || high_watermark_ < flush_offset()) return;
  // The records after flush_offset() need no fsync, and the followers may have fetched them already.
  update_flush_mode();
  if (leader_state_) raise_high_watermark(leader_state_->high_watermark(high_watermark_));
}

void Partition::raise_high_watermark(Offset offset) {
  if (offset <= high_watermark_) return;
  high_watermark_ = offset;
  WEIR_ASSERT(high_watermark_ <= log_.end_offset(), high_watermark_, log_.end_offset());
  note_high_watermark();
  progress_.notify_all();
  watches_.for_each([this](PartitionWatch& watch) { watch.on_committed(*this); });
  follower_watches_.for_each([this](PartitionWatch& watch) { watch.on_committed(*this); });
}

// An unfinished initial copy of a compacted log checkpoints no high watermark, which identifies it after a restart.
void Partition::note_high_watermark() {
  log_.note_high_watermark(initial_copy_.is_active() && rules_.keys_required ? Offset(0) : high_watermark_);
}

void Partition::wake_all() {
  low_watermark_waiters_.notify_all();
  progress_.notify_all();
  watches_.for_each([](PartitionWatch& watch) { watch.on_progress(); });
  follower_watches_.for_each([](PartitionWatch& watch) { watch.on_progress(); });
}

}  // namespace weir::replication
