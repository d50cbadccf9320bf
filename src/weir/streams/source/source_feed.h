// Consumes the topics of a job's sources: discovers their partitions, tracks the position and lag of each, and reports errors.
//
// - A partition is read from its stored position, or from its beginning if it has none.
// - Metadata is refreshed every few seconds to find new partitions, and every second while a topic is missing.
// - A partition ends at its last stable offset, so the records of open transactions do not count as lag.
// - With ScanRange::stops_at_log_end, the end of each partition is fixed when its first records arrive.
// - Transient errors (no broker, a missing topic, a missing permission) are retried, and reported by transient_error().
//
// Owner: the job. Call close() before destruction.
//
// Errors: next() returns kOffsetOutOfRange if unread records were deleted or the log was truncated, and kUnknownTopicId if the
// topic was recreated; continuing would silently skip records or count them twice. It returns kUnknownTopicOrPartition for a
// source that does not wait for its topic.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/client/consumer.h"
#include "weir/runtime/task_group.h"
#include "weir/streams/plan.h"
#include "weir/streams/source/partition_watermark.h"
#include "weir/streams/state/epoch_record.h"

namespace weir::streams {

class SourceFeed {
 public:
  static constexpr Duration kMetadataRefreshInterval = 2s;
  static constexpr Duration kMetadataRetryInterval = 1s;
  // A source is catching up if its published rows do not reach the end offsets that its partitions had this long ago.
  static constexpr Duration kStaleAfter = 5s;

  // Reads the `sources` whose indexes are in `read`. Each discovered partition is added to the source's element of `watermarks`.
  SourceFeed(runtime::Environment& env, client::Cluster& cluster, const std::vector<SourceDefinition>& sources,
             const std::vector<size_t>& read, std::vector<SourceWatermark>& watermarks);

  // Restores the stored positions. Call it before start().
  void restore(const std::vector<StoredPosition>& positions);
  void start();

  // A source that reads a partition, and the index of the partition in its SourceWatermark.
  struct Reader {
    size_t source;
    size_t watermark_index;
  };
  struct Slice {
    PartitionIndex partition;
    std::span<const record::Record> records;
    std::span<const Reader> readers;
    size_t bytes;
  };
  // Returns at most `records_max` records, valid until the next call. Returns nullopt at the deadline of `patience`, or after
  // interrupt().
  runtime::Task<Result<std::optional<Slice>>> next(size_t records_max, client::Patience patience);
  void interrupt() { consumer_.interrupt(); }

  // The memory of the fetched records, including the decompressed form of the current batch.
  size_t buffered_bytes() const;
  // Stops fetching while `bytes` are buffered. The limit is raised to a minimum, so that reading always continues.
  void limit_prefetch(uint64_t bytes);

  // The positions after the last returned slice.
  std::vector<StoredPosition> positions() const;
  // Reports to the watermarks which partitions are confirmed to be read to their end.
  void report_log_ends();
  // Records that all records returned by next() are now reflected in the published results.
  void mark_published();
  // Whether the source's topic was found, or is known not to exist.
  bool has_partition_metadata(size_t source) const;

  // The next three functions consider the topics of the given sources, or all topics.
  using Sources = std::optional<std::span<const size_t>>;
  // The total lag in records; -1 if an end offset is not known.
  int64_t lag(Sources sources = {}) const;
  bool is_catching_up(Sources sources = {}) const;
  std::optional<Error> transient_error(Sources sources = {}) const;
  // The topic that made next() fail, or empty.
  const std::string& failed_topic() const { return failed_topic_; }

  runtime::Task<void> close();

 private:
  struct PartitionState {
    std::vector<Reader> readers;
    Offset next = kNoOffset;
    LeaderEpoch epoch = kNoLeaderEpoch;
    std::optional<Offset> end;  // the end of the scan range, exclusive
    Offset target = kNoOffset;  // the end offset at Topic::target_set_at
    bool is_assigned = false;
    bool has_read_records = false;     // records were read, so the position must not be reset to the beginning
    bool ignores_range_start = false;  // the start of the scan range is outside this log
    bool is_finished = false;          // the scan range has been read
    std::optional<Error> transient_error;
  };
  struct Topic {
    std::string name;
    std::vector<size_t> sources;
    bool waits_if_missing = true;
    ScanRange range;
    Uuid id;
    bool has_metadata = false;
    bool exists = false;
    std::map<PartitionIndex, PartitionState> partitions;
    // The consumer may never reach the end of a busy topic. Catch-up is therefore measured against a snapshot of the end offsets
    // (the target), which is renewed each time it is reached.
    std::optional<MonoTime> target_set_at;
    std::optional<MonoTime> reached_at;  // the target_set_at of the last target that was reached

    bool has_any_source(const Sources& sources) const;
  };
  static runtime::Task<void> refresh_metadata(SourceFeed* self);
  void apply_metadata(const std::vector<client::TopicPtr>& metadata);
  void apply_metadata(Topic& topic, const client::Topic& metadata);
  void assign(const Topic& topic, PartitionIndex partition, PartitionState& state);
  PartitionState& state(Topic& topic, PartitionIndex partition);
  void trim_batch_to_range();
  Slice next_slice(size_t records_max);
  void on_partition_error(const Error& error);
  void end(const std::string& topic, ErrorCode code, std::string reason);
  void fail_topic_recreated(const std::string& topic);
  Topic& topic(const std::string& name);
  // Returns null for a source that is not read.
  const Topic* topic_of(size_t source) const;
  bool has_buffered_records(const Topic& topic, PartitionIndex partition) const;
  // The offset of the next record that next() returns.
  Offset next_offset(const Topic& topic, PartitionIndex partition, const PartitionState& state) const;
  // Returns kNoOffset if the end offset is not known yet.
  Offset end_offset(const Topic& topic, PartitionIndex partition, const PartitionState& state) const;
  int64_t topic_lag(const Topic& topic) const;
  bool has_reached_target(const Topic& topic) const;

  runtime::Environment& env_;
  client::Cluster& cluster_;
  const std::vector<SourceDefinition>& sources_;
  std::vector<SourceWatermark>& watermarks_;
  std::vector<Topic> topics_;
  client::Consumer consumer_;
  std::optional<client::ConsumedBatch> batch_;
  size_t returned_ = 0;  // the records of batch_ that next() has returned
  std::optional<Error> fatal_error_;
  std::string failed_topic_;
  std::optional<Error> metadata_error_;
  runtime::WaitQueue refresh_wakeups_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::streams
