// Copies one partition during one local leader epoch: asks for the source's offsets, compares the logs, then appends.
// - partition_copy.cc: the stored state, the local work and the status.
// - partition_copy_responses.cc: the responses of the source.
// - partition_copy_replacement.cc: writing the log again.
//
//   kLocate --offsets--> kCompare --the log is a prefix--> [kReadMissing] --> kCopy
//      |                                                                        | the log cannot be continued
//      +------------------- a download begins or resumes ---------------> kDownload
//
// An error, a pause, another source leader and save() return from any step to kLocate, with the next attempt(). kReadMissing
// occurs only in a failback. It reads the batch before the local log start offset, to decide whether that is still needed.
//
// A log is replaced in three steps:
// 1. kDownload stages the source's batches, while the log keeps its records.
// 2. A truncation is stored with the next leader epoch, in which every replica empties its log.
// 3. The PartitionCopy of that epoch appends the staged batches in maintain(), and only then uses the source.
//
// Owner: MirrorFetcher. A SourceSession shares it during a request.
//
// Invariants:
// - Nothing is appended until the comparison has succeeded, and it is repeated after every error.
// - A response is used only if attempt() is the same as when it was requested.
// - Records are removed only through a metadata::MirrorTruncation, or below the source's log start offset.
// - The log of a SQL catalog or job keeps a complete cycle (docs/formats/chain.md) while it follows the source.
// - A truncation takes effect in the next leader epoch, never in this one.
// - The local records are truncated to the common end only in phase kTruncating, and markers are written only in kStopping.
#pragma once

#include "weir/client/fetch_session.h"
#include "weir/mirror/fetch/comparison.h"
#include "weir/mirror/fetch/copy_rules.h"
#include "weir/mirror/fetch/fetch_manager.h"
#include "weir/mirror/fetch/staged_log.h"

namespace weir::mirror {

// What the partitions and sessions of one mirror share.
struct FetchContext {
  FetchServices& services;
  metadata::ImageRef image = nullptr;
  MirrorDefinition definition = {};
  FetchThrottle throttle = {};
  uint64_t copied_bytes = 0;
  uint64_t errors = 0;
  MonoTime next_error_log{};

  MonoTime now() const { return services.env.executor.now(); }
  TimestampMs wall_ms() const { return services.env.clock.wall_ms(); }
};

class PartitionCopy {
 public:
  enum class Need : uint8_t { kNothing, kTime, kLeader, kOffsets, kFetch };
  using Response = protocol::FetchResponse::PartitionData;

  // `previous` is null unless this broker has led the partition until now.
  PartitionCopy(FetchContext& context, MirrorTopic topic, replication::PartitionId id, LeaderEpoch epoch,
                const PartitionCopy* previous);

  const client::PartitionKey& key() const { return key_; }
  const MirrorTopic& topic() const { return topic_; }
  replication::PartitionId id() const { return id_; }
  LeaderEpoch epoch() const { return epoch_; }
  int64_t lost_offsets() const { return stored_.lost_offsets; }
  admin::MirrorPartitionStatus status() const;

  // Reads the stored state from the context's image.
  void reload();
  std::optional<metadata::MirrorPartitionUpdate> unsaved() const;
  // The work that needs no source. Returns whether the log start offset has advanced.
  Task<bool> maintain();
  // Stores the source's end if the copy is behind: after an error, and at intervals if `is_due`.
  void save_source_end(bool is_due);

  Need need() const;
  uint64_t attempt() const { return attempt_; }
  BrokerId source_leader() const { return source_leader_; }
  LeaderEpoch source_leader_epoch() const { return source_leader_epoch_; }
  void set_source_leader(BrokerId leader, LeaderEpoch epoch);
  void on_error(const Error& error);
  // The source has deleted the topic.
  void on_source_absent();

  // `promotion_offset` is where MirrorTopic::source_promotion_epoch begins, or kNoOffset.
  void on_offsets(OffsetRange source, Offset promotion_offset);
  // Whether no Fetch has shown the source's end for this long, for example because of the throttle.
  bool is_end_older_than(Duration age) const { return step_ != Step::kLocate && context_.now() - end_seen_at_ > age; }
  void on_source_end(Offset end) { source_.end = std::max(source_.end, end); }
  // These two require Need::kFetch.
  client::FetchSession::Wanted next_fetch(int16_t version) const;
  bool is_behind() const { return step_ == Step::kDownload || (step_ == Step::kCopy && pin()->log_end_offset() < source_.end); }
  // Lower for the partition whose last append was earlier.
  uint64_t append_order() const { return append_order_; }
  void on_deferred(TimestampMs now) { completeness_.on_deferred(now); }
  Task<void> on_response(Response response);
  // Follows each Fetch, also if the response has omitted the partition because nothing has changed.
  void on_fetched(TimestampMs requested_at, MonoTime responded_at);
  Task<void> wait_written(Deadline deadline);

 private:
  enum class Step : uint8_t { kLocate, kCompare, kReadMissing, kCopy, kDownload };
  struct Replacement {
    StagedLog log;
    // These three describe the start of a download.
    Offset target;
    LeaderEpoch source_epoch;
    TimestampMs began_at;
    LeaderEpoch epoch = kNoLeaderEpoch;  // of the truncation, once that is requested
  };

  // Empty unless this broker can serve the partition in this epoch.
  replication::PartitionRef pin() const;
  bool is_compared() const { return stored_.saved_in >= topic_.phase_epoch; }
  bool has_diverged() const { return stored_.common_end != kNoOffset; }
  bool uses_source() const;
  bool is_held(const replication::Partition& partition) const;
  bool is_ready(const replication::Partition& partition) const;
  // A truncation has left records that are not known to be a complete prefix of the source.
  bool awaits_new_copy() const { return !stored_.is_attached && stored_.truncation.epoch != kNoLeaderEpoch; }
  bool lacks_start(const replication::Partition& partition) const;
  bool must_restore_start(const replication::Partition& partition) const;
  // The offset to which the log start offset may advance.
  Offset followed_start(const replication::Partition& partition);
  int64_t delete_retention_ms() const;
  void start_over();
  void clear_error();
  void warn(std::string_view text) const;
  void save(metadata::MirrorPartition state);
  void restart_at(Offset offset, std::optional<OffsetRange> lost = std::nullopt);
  void truncate_to_common_end(const replication::Partition& partition);
  Result<void> abort_transactions(replication::Partition& partition);
  // The last schema ID that this leader still has to reserve, or 0.
  int32_t pending_reserved_id() const;
  Result<void> reserve_schema_ids(replication::Partition& partition);
  Task<void> start_flush(replication::Partition& partition);
  void save_completeness();
  std::string warning(const replication::Partition& partition) const;

  bool is_replaying() const { return replacement_ != nullptr && replacement_->epoch != kNoLeaderEpoch; }
  void begin_replacement(const replication::Partition& partition, Offset start);
  void commit_replacement(Offset former_end, bool is_from_source);
  void copy_again(const replication::Partition& partition, std::string_view reason);
  bool can_resume_download() const;
  Task<Result<void>> download(replication::Partition& partition, std::span<const record::BatchView> batches);
  // Each call of these two does a limited part of the work.
  Task<Result<void>> rewrite_common_records(replication::Partition& partition);
  Task<Result<void>> replay(replication::Partition& partition);

  Task<Result<void>> compare(replication::Partition& partition, std::span<const record::BatchView> source);
  void finish_comparison(const replication::Partition& partition);
  Result<void> append(replication::Partition& partition, const SharedBytes& records, std::span<const record::BatchView> batches);
  bool must_copy_again(std::span<const record::BatchView> batches, Offset end);

  FetchContext& context_;
  const MirrorTopic topic_;
  const replication::PartitionId id_;
  const client::PartitionKey key_;
  const LeaderEpoch epoch_;
  metadata::MirrorPartition stored_;
  std::optional<metadata::MirrorPartition> unsaved_;
  Completeness completeness_;
  Confirmations confirmations_;
  std::shared_ptr<Replacement> replacement_;
  int32_t reserved_id_ = 0;
  MonoTime end_seen_at_{};
  MonoTime next_end_save_{};
  bool has_saved_after_error_ = false;

  Step step_ = Step::kLocate;
  uint64_t attempt_ = 0;
  MonoTime ready_at_{};
  BrokerId source_leader_ = kNoBroker;
  LeaderEpoch source_leader_epoch_ = kNoLeaderEpoch;
  LeaderEpoch last_source_epoch_ = kNoLeaderEpoch;  // of the last batch
  OffsetRange source_;
  OffsetRange next_trim_{kNoOffset, kNoOffset};  // an earlier value of source_
  std::optional<CommonEndSearch> search_;
  Offset assumed_common_end_{0};              // applies if the logs have no equal record
  std::optional<TimestampMs> missing_until_;  // the time of the source's batch before the local log start offset
  bool is_suspect_ = false;  // a response has contradicted the local log, so the comparison must find equal records
  bool may_lack_deletions_ = false;
  Offset commit_target_{0};
  size_t bytes_after_target_ = 0;
  uint64_t append_order_ = 0;
  int failures_ = 0;
  std::optional<Error> error_;
};

}  // namespace weir::mirror
