// The local replica of a partition: its role, its high watermark, and the requests that wait for the high watermark to advance.
// - partition.cc: the code common to all roles.
// - partition_leader.cc: a leader with followers; see also LeaderState.
// - partition_remote.cc: the records in tiered storage; see also RemoteLog.
// - partition_mirror.cc: the copy of a partition of another cluster.
// - partition_follower.cc: a follower; see also FollowerState.
//
// Owner: PartitionManager, which sets the role from the metadata image. The partition is the only writer of its log.
//
// Shard: the broker shard.
//
// Invariants:
// - log_start_offset() <= last_stable_offset() <= high_watermark() <= log_end_offset().
// - The high watermark never decreases on a leader. On a follower it decreases only when the log is truncated.
// - With weir.flush.on.ack, consumers see only durable records, so a record that was consumed survives a power failure.
// - Only a leader accepts appends.
// - A partition has a LeaderState or a FollowerState, never both. A sole replica has neither, and commits records as soon as they
//   are written or fsynced.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "weir/base/intrusive_list.h"
#include "weir/metadata/image.h"
#include "weir/record/validate.h"
#include "weir/replication/fetch_plan.h"
#include "weir/replication/initial_copy.h"
#include "weir/replication/leader_state.h"
#include "weir/replication/partition_config.h"
#include "weir/replication/remote_log.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/wait_queue.h"
#include "weir/storage/log.h"
#include "weir/storage/log_manager.h"

namespace weir::replication {

using runtime::Task;

class FollowerState;
struct LeaderResponse;
struct LogUpdate;

// Identifies a partition by topic ID, because a topic name can be reused.
struct PartitionId {
  Uuid topic_id;
  PartitionIndex index;
  friend auto operator<=>(const PartitionId&, const PartitionId&) = default;
};

// Sends the ISR proposals of leaders to the controller.
class IsrProposer {
 public:
  // Schedules a call of the partition's propose_isr(), because its ISR may have to change.
  virtual void schedule_proposal(const PartitionId& partition) = 0;

 protected:
  ~IsrProposer() = default;
};

enum class Isolation : int8_t { kReadUncommitted = 0, kReadCommitted = 1 };

// Traffic since the broker started, for metrics.
struct PartitionTraffic {
  uint64_t records_in = 0;
  uint64_t bytes_in = 0;
  uint64_t bytes_out = 0;
  void count_in(uint64_t records, uint64_t bytes) {
    records_in += records;
    bytes_in += bytes;
  }
  PartitionTraffic& operator+=(const PartitionTraffic& other) {
    records_in += other.records_in;
    bytes_in += other.bytes_in;
    bytes_out += other.bytes_out;
    return *this;
  }
};

class Partition;

// A subscriber to changes of a partition, such as an entry of a fetch session. Unsubscribes when destroyed.
class PartitionWatch : public ListHook {
 public:
  // Called when the high watermark, log start offset, role, epoch or health changes. Must not destroy any watch.
  virtual void on_progress() = 0;
  // Called instead of on_progress() when only the high watermark has advanced.
  virtual void on_committed(const Partition& partition);

 protected:
  ~PartitionWatch() = default;
};

struct FetchedRecords {
  std::vector<SharedBytes> slices;  // whole batches
  std::optional<FileRange> file;    // if set, replaces `slices`: a file range to send without reading it
  size_t bytes = 0;
  Offset high_watermark;
  Offset last_stable_offset;
  Offset log_start_offset;
  std::optional<std::vector<storage::AbortedTransaction>> aborted;  // set only for kReadCommitted
  bool is_remote = false;  // the records are in tiered storage; if none is returned yet, the watches are notified
};

// Keeps a partition and its log from being destroyed while a request uses them; hold a PartitionRef across every co_await.
class PartitionRef {
 public:
  PartitionRef() = default;
  explicit PartitionRef(Partition* partition);
  PartitionRef(const PartitionRef& other) : PartitionRef(other.partition_) {}
  PartitionRef(PartitionRef&& other) noexcept : partition_(std::exchange(other.partition_, nullptr)) {}
  PartitionRef& operator=(PartitionRef other) noexcept {
    std::swap(partition_, other.partition_);
    return *this;
  }
  ~PartitionRef();

  explicit operator bool() const { return partition_ != nullptr; }
  Partition* operator->() const { return partition_; }
  Partition& operator*() const { return *partition_; }

 private:
  Partition* partition_ = nullptr;
};

class Partition final : private storage::LogObserver {
 public:
  // `proposer` must outlive the partition. If it is null, the ISR never changes.
  Partition(runtime::Environment& environment, storage::TopicPartition name, Uuid topic_id, storage::Log& log,
            IsrProposer* proposer = nullptr);
  ~Partition();

  const storage::TopicPartition& name() const { return name_; }
  Uuid topic_id() const { return topic_id_; }
  PartitionId id() const { return {topic_id_, name_.partition}; }

  // Becomes leader or follower as `state` specifies. Must not be called during a truncation.
  void apply(const metadata::Partition& state, BrokerId self);
  // Whether the follower's log is being truncated. A role change must call wait_for_truncation() first.
  bool is_truncating() const { return truncating_; }
  Task<void> wait_for_truncation();
  void configure(const PartitionConfig& config);
  const record::ValidationRules& rules() const { return rules_; }
  std::optional<int32_t> record_bytes_max() const { return record_bytes_max_; }
  bool rejects_producers() const { return rejects_producers_; }
  // Null unless retention waits for readers. RetentionHolds then applies it.
  const std::shared_ptr<const HoldPolicy>& hold_policy() const { return hold_policy_; }
  // Called on topic deletion or shutdown. All waiting and later requests fail with `reason`.
  void retire(ErrorCode reason);
  // Waits until no PartitionRef is left. Call only after retire().
  Task<void> wait_unreferenced();

  bool is_retired() const { return retired_; }
  bool is_leader() const { return leader_ == self_ && !retired_; }
  BrokerId leader() const { return leader_; }
  LeaderEpoch leader_epoch() const { return leader_epoch_; }

  // Checks that this broker is the leader in epoch `expected`. kNoLeaderEpoch skips the epoch check.
  //
  // Errors: kNotLeaderOrFollower, kFencedLeaderEpoch, kUnknownLeaderEpoch, kKafkaStorageError (the log failed).
  Result<void> check_leader(LeaderEpoch expected) const;

  // Queues one validated batch (see storage::Log::append). With acks = -1, fails with kNotEnoughReplicas if the ISR is too small.
  // `must_flush`, or a transactional batch, advances flush_offset().
  Result<storage::AppendResult> append(SharedBytes batch, const storage::AppendInfo& info, int acks, bool must_flush = false);
  // With weir.flush.on.ack=auto, the records below this offset are committed only when every in-sync replica has fsynced them.
  // The leader passes it to its followers. It is 0 with the other settings.
  Offset flush_offset() const { return flush_setting_ == metadata::FlushOnAck::kAuto ? flush_offset_ : Offset(0); }
  // Waits until `last`, which was appended in leader epoch `epoch`, is below the high watermark.
  //
  // Errors: kRequestTimedOut; kNotLeaderOrFollower (even if this broker leads again in a later epoch, because another record may
  // have the offset by then); kNotEnoughReplicasAfterAppend (the ISR has become too small); kKafkaStorageError; the reason given
  // to retire().
  Task<Result<void>> wait_committed(Offset last, LeaderEpoch epoch, Deadline deadline);
  // Waits until `last` is written locally (acks = 1), or committed if there are no other replicas. Returns the same errors as
  // wait_committed().
  Task<Result<void>> wait_written(Offset last, LeaderEpoch epoch, Deadline deadline);

  Offset log_start_offset() const;
  Offset log_end_offset() const;
  Offset high_watermark() const { return high_watermark_; }
  Offset last_stable_offset() const;
  // Returns the first offset that is not yet visible at the given isolation level.
  Offset readable_end(Isolation isolation) const;

  // Advances the log start offset to `target` (kNoOffset means the high watermark) and returns the new log start offset. A lower
  // target changes nothing. The new offset is durable after storage::LogManager::save_start_offsets().
  //
  // Errors: kPolicyViolation (cleanup.policy is only compact), kOffsetOutOfRange, kKafkaStorageError, kRequestTimedOut (other
  // operations hold the log until `deadline`); propagates errors from check_leader().
  Task<Result<Offset>> delete_records(Offset target, Deadline deadline);
  // Waits until the log start offset of every live replica has reached `target`, and returns the lowest of them.
  //
  // Errors: kRequestTimedOut (also on `stop`), kNotLeaderOrFollower (`epoch` has ended), kKafkaStorageError; the reason given to
  // retire().
  Task<Result<Offset>> wait_low_watermark(Offset target, LeaderEpoch epoch, Deadline deadline, runtime::StopToken stop);

  // Reads whole batches from `from` that are visible at the given isolation level; the result is empty at the end of the log. A
  // gap that extends to the end is returned as one empty batch, so that the reader can reach the end. With `allow_file_range`,
  // the result can be a file range instead of slices.
  //
  // Errors: kOffsetOutOfRange, kKafkaStorageError, kCorruptMessage.
  Task<Result<FetchedRecords>> fetch(Offset from, Isolation isolation, size_t bytes_max, bool at_least_one_batch,
                                     bool allow_file_range = false) {
    if (log_.is_tiered()) return fetch_tiered(from, isolation, bytes_max, at_least_one_batch, allow_file_range);
    const Offset end = readable_end(isolation);
    return read(from, {end, allow_file_range ? end : Offset(0), isolation == Isolation::kReadCommitted}, bytes_max,
                at_least_one_batch);
  }

  // These two are like the functions of storage::Log, but include tiered storage. Errors: also kDeadlineExceeded.
  Task<Result<std::optional<storage::TimestampOffset>>> offset_for_timestamp(TimestampMs target, Offset below,
                                                                             codec::Codecs& codecs, Deadline deadline);
  Task<Result<std::optional<storage::TimestampOffset>>> max_timestamp(codec::Codecs& codecs, Deadline deadline);

  // --- Tiered storage --- Null if the partition does not use it.
  const std::shared_ptr<RemoteLog>& remote() const { return remote_; }
  void set_remote(std::shared_ptr<RemoteLog> remote) { remote_ = std::move(remote); }
  bool is_only_remote(Offset offset) const { return offset < log_.local_start_offset() && offset >= log_.start_offset(); }
  // While this is set, all requests fail with kKafkaStorageError, because tiered storage may be ahead of the leader's log.
  void set_awaits_remote(bool awaits);
  // Replaces the log of a follower, or of a leader that awaits tiered storage. Must not be called during a truncation.
  Task<Result<void>> restart_after(storage::TieredHistory history);
  void on_remote_loaded();

  // --- Mirroring --- Null unless the topic is a read-only copy. Then append() and delete_records() fail with kPolicyViolation.
  const MirrorTopic* mirror() const { return mirror_.get(); }
  Result<void> check_writable() const;
  // Queues whole batches of format 2 at their own offsets, and sets their leader epoch in place.
  // Errors: those of check_leader() and storage::Log::append_replicated().
  Result<void> append_mirrored(SharedBytes batches, LeaderEpoch epoch, bool may_use_reserve = false);
  // Gives up the role and applies a metadata::MirrorTruncation. Call apply() with the new leader epoch next.
  Task<Result<void>> truncate_mirrored(Offset offset, bool is_full);

  // --- Leader with followers --- Fails with kOffsetNotAvailable while a new leader does not yet know which of its records are
  // committed.
  Result<void> check_high_watermark_known() const;
  bool has_followers() const { return leader_state_ != nullptr; }
  // Replicas that a reassignment is adding do not count as missing (KIP-352).
  bool is_under_replicated() const { return is_leader() && isr_size_ + adding_replica_count_ < replica_count_; }
  // Whether appends with acks=all are rejected.
  bool is_under_min_isr() const { return is_leader() && !meets_min_isr(); }
  void set_eligible(EligibleBrokers eligible);
  // Handles a follower's fetch, which can advance the high watermark. See Followers::on_fetch().
  Result<std::optional<storage::EpochEnd>> on_follower_fetch(const FollowerFetch& fetch);
  // The log start offset in the follower's last fetch; kNoOffset if there was none.
  Offset follower_start_offset(BrokerId follower) const;
  // Reads whole batches from `from` up to the written end. Returns the same errors as fetch().
  Task<Result<FetchedRecords>> fetch_for_follower(Offset from, size_t bytes_max, bool at_least_one_batch);
  // These functions delegate to IsrState::propose() and IsrState::on_response().
  std::optional<IsrProposal> propose_isr();
  void on_isr_response(const IsrProposal& requested, ErrorCode error, bool has_response);

  // --- Follower ---
  // begin_following() must run before the first fetch of each leader epoch.
  bool must_begin_following() const;
  Task<void> begin_following();
  // Returns nullopt if this broker is not a follower or must not fetch yet. next_fetch_time() gives the earliest retry.
  std::optional<FetchPosition> next_fetch() const;
  MonoTime next_fetch_time() const;
  // Applies the leader's response to the log. Calls must not overlap. Appended records may still be unwritten on return.
  Task<void> apply_response(FetchPosition requested, LeaderResponse response);
  // Waits until the whole log may be acknowledged to the leader. Errors: kDeadlineExceeded; propagates errors from the log.
  Task<Result<void>> wait_persisted(Deadline deadline);
  // The log start offset that is known to survive a crash; see StartOffsetSaver.
  Offset saved_start_offset() const { return saved_start_offset_; }
  bool has_unsaved_start_offset() const { return saved_start_offset_ < log_start_offset(); }
  void on_start_offset_saved(Offset start);

  void watch(PartitionWatch& watch) { watches_.push_back(watch); }
  // A follower's watch is also notified when records are written.
  void watch_as_follower(PartitionWatch& watch) { follower_watches_.push_back(watch); }
  PartitionTraffic& traffic() { return traffic_; }
  const PartitionTraffic& traffic() const { return traffic_; }
  storage::Log& log() { return log_; }
  const storage::Log& log() const { return log_; }

 private:
  friend class PartitionRef;
  void on_written(Offset written_end) override;
  void on_durable(Offset durable_end) override;
  void on_start_moved(Offset start) override;
  void on_failed(const Error& error) override;
  void advance_high_watermark();
  void wake_all();
  Result<void> check_usable() const;
  Result<void> check_leader_in_epoch(LeaderEpoch epoch) const;
  Error mirror_error(storage::AppendOrigin origin) const;
  bool meets_min_isr() const;
  // A read returns batches below `end`. Batches below `file_range_end` may be returned as a file range.
  struct ReadBounds {
    Offset end;
    Offset file_range_end;
    bool with_aborted = false;
  };
  Task<Result<FetchedRecords>> read(Offset from, ReadBounds bounds, size_t bytes_max, bool at_least_one_batch);
  Task<Result<FetchedRecords>> fetch_tiered(Offset from, Isolation isolation, size_t bytes_max, bool at_least_one_batch,
                                            bool allow_file_range);
  FetchedRecords without_records(bool with_aborted) const;
  void add_batches(FetchedRecords& fetched, Offset from, storage::ReadResult read, bool has_room) const;
  void end_truncation();
  void raise_high_watermark(Offset offset);
  void note_high_watermark();
  void update_initial_copy(const metadata::Partition& state, bool is_first_state);
  void update_flush_mode();
  // Whether writes with acks=all depend on this follower: it is in the ISR, or the ISR is too small.
  bool is_required_follower() const { return is_in_isr_ || !meets_min_isr(); }
  void apply_leader_state(const metadata::Partition& state, bool is_new_epoch);
  void schedule_isr_check();
  Task<Result<void>> update_log(LogUpdate update);
  Task<Result<void>> truncate(Offset offset, bool restart);

  runtime::Environment& environment_;
  storage::TopicPartition name_;
  Uuid topic_id_;
  storage::Log& log_;
  BrokerId self_ = kNoBroker;
  BrokerId leader_ = kNoBroker;
  LeaderEpoch leader_epoch_ = kNoLeaderEpoch;
  size_t replica_count_ = 1;
  size_t adding_replica_count_ = 0;  // replicas that a reassignment is adding
  size_t isr_size_ = 1;
  CommitRules commit_rules_;  // its flush_on_ack is kAlways until flush_offset() is reached, and otherwise flush_setting_
  metadata::FlushOnAck flush_setting_ = metadata::FlushOnAck::kAuto;
  record::ValidationRules rules_;
  std::optional<int32_t> record_bytes_max_;
  Offset high_watermark_{0};
  Offset saved_start_offset_;
  Offset flush_offset_;  // starts at the log end, because it is not stored
  InitialCopy initial_copy_;
  IsrProposer* proposer_;
  std::unique_ptr<LeaderState> leader_state_;
  std::unique_ptr<FollowerState> follower_state_;
  std::shared_ptr<RemoteLog> remote_;
  std::shared_ptr<const MirrorTopic> mirror_;
  std::shared_ptr<const HoldPolicy> hold_policy_;
  bool rejects_producers_ = false;
  bool awaits_remote_ = false;
  bool is_in_isr_ = true;
  bool truncating_ = false;
  bool retired_ = false;
  ErrorCode retired_reason_ = ErrorCode::kNone;
  PartitionTraffic traffic_;
  size_t references_ = 0;
  runtime::WaitQueue progress_;
  runtime::WaitQueue low_watermark_waiters_;
  runtime::WaitQueue unreferenced_;
  runtime::WaitQueue truncation_waiters_;
  IntrusiveList<PartitionWatch> watches_;
  IntrusiveList<PartitionWatch> follower_watches_;
};

inline PartitionRef::PartitionRef(Partition* partition) : partition_(partition) {
  if (partition_ != nullptr) ++partition_->references_;
}
inline PartitionRef::~PartitionRef() {
  if (partition_ != nullptr && --partition_->references_ == 0) partition_->unreferenced_.notify_all();
}

}  // namespace weir::replication
