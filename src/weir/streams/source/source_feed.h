// Follows the topics of a job's sources: finds their partitions, keeps its place in each, and says what stands in the way.
//
// Owner    the job. close() before destroying it.
// Rules    - a partition is read from its stored position, one without a position from its beginning
//          - metadata is refreshed every few seconds, to find new partitions, and every second while a topic is missing
//          - a partition ends at its last stable offset: the records of open transactions do not count as lag
//          - with LogPart::ends_now, each partition's end is fixed when its first records arrive
//          - what can pass (no broker, no topic yet, no permission) is waited out and told by trouble()
// Errors   of next: kOffsetOutOfRange (records are gone that were not read, or the log was cut behind us) and kUnknownTopicId
// (the
//          topic was made anew): going on would leave records out, or count them twice, in silence. kUnknownTopicOrPartition for
//          a source that does not wait for its topic.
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
  // A source is catching up when its published rows do not reach the ends that its partitions had this long ago.
  static constexpr Duration kStaleAfter = 5s;

  // Reads those of `sources` whose numbers are in `read`; `clocks`, by source, get one for each partition.
  SourceFeed(runtime::Environment& env, client::Cluster& cluster, const std::vector<SourceDefinition>& sources,
             const std::vector<size_t>& read, std::vector<SourceWatermark>& watermarks);

  // Where the last run ended. Before start().
  void restore(const std::vector<StoredPosition>& positions);
  void start();

  // Who reads a partition: a source, and the number of its clock.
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
  // At most `records_max` of the next records; valid until the next call. None when the patience's deadline passes, or somebody
  // called interrupt().
  runtime::Task<Result<std::optional<Slice>>> next(size_t records_max, client::Patience patience);
  void interrupt() { consumer_.interrupt(); }

  // Behind the last piece.
  std::vector<StoredPosition> positions() const;
  // Tells the clocks where brokers said that there is nothing more.
  void note_log_ends();
  // Everything that next() has returned is visible to readers now.
  void note_published();
  // Whether the source's topic was found, or is known not to exist.
  bool knows_partitions(size_t source) const;

  // Each of these three is about the topics of some sources, or about all topics.
  using Sources = std::optional<std::span<const size_t>>;
  // Records up to the ends of all partitions; -1 when an end is not known.
  int64_t lag(Sources of = {}) const;
  bool is_catching_up(Sources of = {}) const;
  std::optional<Error> transient_error(Sources of = {}) const;
  // The topic that made next() fail; empty while it has not.
  const std::string& failed_topic() const { return failed_topic_; }

  runtime::Task<void> close();

 private:
  struct PartitionState {
    std::vector<Reader> readers;
    Offset next = kNoOffset;
    LeaderEpoch epoch = kNoLeaderEpoch;
    std::optional<Offset> end;  // records from this offset on are not wanted
    Offset target = kNoOffset;  // its end at Topic::goal_at
    bool is_assigned = false;
    bool has_begun = false;            // something was read: the beginning is no place to go on from
    bool ignores_range_start = false;  // the topic's part does not begin in this log
    bool is_finished = false;          // the topic's part was read
    std::optional<Error> transient_error;
  };
  struct Topic {
    std::string name;
    std::vector<size_t> sources;
    bool waits_if_missing = true;
    ScanRange range;
    Uuid id;
    bool is_looked_up = false;
    bool exists = false;
    std::map<PartitionIndex, PartitionState> partitions;
    // A busy topic is never read to its end. So its ends are noted as a goal, and the next goal is set when that one is reached.
    std::optional<MonoTime> target_set_at;
    std::optional<MonoTime> reached_at;  // the goal_at of the last goal that was reached

    bool is_among(const Sources& some) const;
  };
  static runtime::Task<void> refresh_metadata(SourceFeed* self);
  void take(const std::vector<client::TopicPtr>& found);
  void take(Topic& topic, const client::Topic& found);
  void assign(const Topic& topic, PartitionIndex partition, PartitionState& state);
  PartitionState& state(Topic& topic, PartitionIndex partition);
  void trim_batch_to_range();
  Slice next_slice(size_t records_max);
  void partition_failed(const Error& error);
  void end(const std::string& topic, ErrorCode code, std::string reason);
  void end_topic_recreated(const std::string& topic);
  Topic& topic(const std::string& name);
  // Null for a source that is not read.
  const Topic* topic_of(size_t source) const;
  bool has_buffered_records(const Topic& topic, PartitionIndex partition) const;
  // The offset of the next record that next() returns.
  Offset next_offset(const Topic& topic, PartitionIndex partition, const PartitionState& state) const;
  // kNoOffset: not known yet.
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
  size_t returned_ = 0;  // records of it
  std::optional<Error> end_;
  std::string failed_topic_;
  std::optional<Error> metadata_error_;
  runtime::WaitQueue refresh_wakeups_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::streams
