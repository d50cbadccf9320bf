// Consumes one topic: discovers its partitions, tracks the position and the end of each, and reports errors.
//
// - A partition is read from its initial position, or from the start of the scan range if it has none.
// - Metadata is refreshed every few seconds to find new partitions, and every second while the topic is missing.
// - A partition ends at its last stable offset, so the records of open transactions do not count as lag.
// - With ScanRange::stops_at_log_end, the end of each partition is fixed when its first records arrive.
// - Transient errors (no broker, a missing topic, a missing permission) are retried, and reported by transient_error().
//
// Owner: a TopicReader. Call close() before destruction.
//
// Errors: next() returns kOffsetOutOfRange if unread records were deleted or the log was truncated, and kUnknownTopicId if the
// topic was recreated; continuing would silently skip records or count them twice. It returns kUnknownTopicOrPartition for a
// missing topic that is not waited for.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "weir/client/consumer.h"
#include "weir/runtime/task_group.h"
#include "weir/streams/plan.h"
#include "weir/streams/source/topic_progress.h"

namespace weir::streams {

// What a consumer reads.
struct TopicScan {
  std::string topic;
  Uuid id = {};  // zero if not known yet
  ScanRange range = {};
  bool waits_if_missing = true;
  std::string checkpoint_topic = {};  // if set, a cut (cut.h) decides where the scan ends
  bool needs_all_records = false;     // the beginning of a partition is offset 0, even if that has been deleted

  bool reads_all_records() const {
    return !range.partition && !range.offset && !range.end && !range.since_ms && !range.stops_at_log_end &&
           !range.starts_at_log_end && range.skipped.partitions.empty();
  }
};

// Consecutive records of one partition.
struct RecordSlice {
  std::shared_ptr<const client::ConsumedBatch> batch;  // owns the records
  std::span<const record::Record> records;             // not empty

  // Estimates the size of the records.
  size_t bytes() const;
};

class TopicConsumer {
 public:
  static constexpr Duration kMetadataRefreshInterval = 2s;
  static constexpr Duration kMetadataRetryInterval = 1s;

  TopicConsumer(runtime::Environment& env, client::Cluster& cluster, TopicScan scan, const LogPositions& positions,
                runtime::WorkerPool* workers);

  const TopicScan& scan() const { return scan_; }
  void start();
  // Returns at most `records_max` records. Returns nullopt at the deadline, or after interrupt().
  runtime::Task<Result<std::optional<RecordSlice>>> next(size_t records_max, Deadline deadline);
  void interrupt() { consumer_.interrupt(); }

  // Sets the partitions and their end offsets in `progress`. An end offset that no broker has reported yet is left as it is.
  void update_ends(TopicProgress& progress) const;
  // Sets the positions after the last returned slice. Call it after update_ends().
  void update_positions(TopicProgress& progress);
  // Whether brokers have confirmed that the initial positions are in their logs.
  bool is_validated() const { return is_validated_; }
  std::optional<Error> transient_error() const;

  // The memory of the fetched records, including the decompressed form of the current batch.
  size_t buffered_bytes() const;
  // Stops fetching while `bytes` are buffered.
  void limit_prefetch(size_t bytes) { consumer_.set_prefetch_bytes(bytes); }

  runtime::Task<void> close();

 private:
  struct PartitionState {
    LogPosition position;       // after the last returned record
    std::optional<Offset> end;  // the end of the scan range, exclusive
    bool is_assigned = false;
    bool has_fixed_position = false;   // a position was reported, so it must not be reset to the beginning
    bool ignores_range_start = false;  // the start of the scan range is outside this log
    bool is_finished = false;          // the scan range has been read
    std::optional<Error> transient_error;
  };
  static runtime::Task<void> refresh_metadata(TopicConsumer* self);
  runtime::Task<Result<void>> list_initial_ends(const client::Topic* metadata);
  void apply_metadata(const client::Topic* metadata);
  void add_new_partitions(const client::Topic& metadata);
  void assign(PartitionIndex partition, PartitionState& state);
  PartitionState& state(PartitionIndex partition);
  void trim_to_range(client::ConsumedBatch& batch);
  // The end of the skipped range that contains `offset`, or `offset` if there is none.
  Offset next_wanted(PartitionIndex partition, Offset offset) const;
  void skip_ahead(PartitionIndex partition);
  bool has_passed_skipped_offsets() const;
  RecordSlice next_slice(size_t records_max);
  void validate(bool has_polled_all);
  void on_partition_error(const Error& error);
  void end(ErrorCode code, std::string reason);
  void fail_topic_recreated();
  // Returns kNoOffset if the end offset is not known yet.
  Offset end_offset(PartitionIndex partition, const PartitionState& state) const;

  runtime::Environment& env_;
  client::Cluster& cluster_;
  TopicScan scan_;
  bool has_metadata_ = false;
  bool exists_ = false;
  bool is_validated_ = false;
  size_t polls_with_ends_ = 0;  // the polls since every partition has had a response
  std::map<PartitionIndex, PartitionState> partitions_;
  std::map<PartitionIndex, Offset> initial_ends_;  // a scan that stops at the log end reads at least this far
  client::Consumer consumer_;
  std::shared_ptr<client::ConsumedBatch> batch_;  // null unless it has records that next() has not returned
  size_t returned_ = 0;                           // the records of batch_ that next() has returned
  std::optional<Error> fatal_error_;
  std::optional<Error> metadata_error_;
  runtime::WaitQueue refresh_wakeups_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::streams
