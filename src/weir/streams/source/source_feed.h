// The input of one job: subscribes to the topics of its sources, and tracks the job's own positions, lag and watermarks.
//
// A partition is read from its stored position. If it has none, it is read from its beginning, or for a job without stored state
// from the start of its scan range. A stored job turns a start at the log end or at a time into positions once, with
// find_start_offsets(); partitions that are created later are read from their beginning.
//
// Owner: the job. Call close() before destruction.
//
// Errors: take() returns the errors of TopicConsumer::next(), and kInvalidRecord if a source stops at a bad record
// (error_policy.h), after the records that precede them.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/streams/resume_request.h"
#include "weir/streams/source/source_watermark.h"
#include "weir/streams/source/topic_readers.h"
#include "weir/streams/source/topic_subscription.h"
#include "weir/streams/state/epoch_record.h"

namespace weir::streams {

class SourceFeed {
 public:
  // A source is catching up if its published rows do not reach the end offsets that its partitions had this long ago.
  static constexpr Duration kStaleAfter = 5s;

  struct Read {
    size_t source;
    std::vector<size_t> columns;  // in ascending order
  };
  // Each discovered partition is added to its source's element of `watermarks`. The arguments outlive the feed, except `reads`.
  SourceFeed(TopicReaders& readers, const std::vector<SourceDefinition>& sources, const std::vector<Read>& reads,
             std::vector<SourceWatermark>& watermarks, bool is_stored);
  SourceFeed(const SourceFeed&) = delete;
  SourceFeed& operator=(const SourceFeed&) = delete;
  ~SourceFeed();

  // Restores the stored positions. Call it before start().
  void restore(const std::vector<StoredPosition>& positions);
  // See Job::set_first_offsets(). Call it after restore().
  void set_first_offsets(const std::string& name, Uuid id, const std::vector<int64_t>& offsets);
  // See Job::omit_superseded_records().
  void omit_superseded_records(const std::string& name, const TableEnds& ends);
  // If true, find_start_offsets() must succeed before start().
  bool needs_start_offsets() const;
  runtime::Task<Result<void>> find_start_offsets(client::Patience patience);
  struct PassedGap {
    std::vector<size_t> sources;
    Uuid topic;
    size_t partition_count = 0;
    LogPositions next;  // of the affected partitions
    std::string description;
  };
  // Moves the positions past the gaps of all topics (topic_gap.h), or after an error changes nothing. A topic that needs a
  // position which `from` does not provide stays as it is, so take() fails. Call it before start().
  runtime::Task<Result<std::vector<PassedGap>>> pass_gaps(std::optional<ResumePosition> from, client::Patience patience);
  // Finds the records that omit_superseded_records() means. Call it directly before start().
  runtime::Task<void> find_omitted_records(runtime::StopToken stop);
  // Whether it may have omitted change events whose successors it has yet to take. No cut is then the state of a commit.
  bool lacks_omitted_changes() const;
  void start();

  struct Input {
    DecodedChunkPtr chunk;  // null if no records are waiting
    std::span<const size_t> sources;
    std::span<const TopicSubscription::Source> decodings;  // for each of `sources`
  };
  // Returns the next records, and advances the positions, watermarks and counts past them. Topics are read round-robin.
  Result<Input> take();
  bool has_input() const;
  // Whether take() would return records or an error.
  bool can_take() const;
  // Loads the start of what an epoch needs into the CPU cache.
  void prefetch() const;
  // Whether more records are about to arrive.
  bool expects_more() const;
  // Notified when take() or expects_more() may have a new result.
  runtime::WaitQueue& wakeups() { return wakeups_; }

  // The memory of the records that were fetched but not taken.
  size_t buffered_bytes() const;
  // The totals of all sources, for the columns that this job reads.
  const SourceCounts& counts() const { return counts_; }

  // The positions after the taken records. A position whose offset is kNoOffset only records that the start was determined,
  // that a partition no longer exists, or, with a topic ID, that the last partition has not been read yet.
  std::vector<StoredPosition> positions() const;
  // Adopts new partitions and positions from the readers, and reports to the watermarks which partitions are read to their end.
  void update();
  // Records that all taken records are now reflected in the published results.
  void mark_published();
  // Whether the source's topic was found, or is known not to exist, as of update().
  bool has_partition_metadata(size_t source) const;
  bool are_records_delayed(size_t source, MonoTime now) const {
    return readers_.are_records_delayed(sources_[source].topic, now);
  }

  // The next four functions consider the topics of the given sources, or all topics.
  using Sources = std::optional<std::span<const size_t>>;
  // The total lag in records; -1 if an end offset is not known.
  int64_t lag(Sources sources = {}) const;
  // The same, including the records that were taken since mark_published().
  int64_t published_lag(Sources sources) const;
  bool is_catching_up(Sources sources = {}) const;
  std::optional<Error> transient_error(Sources sources = {}) const;
  // The topic that made take() fail, or empty.
  const std::string& failed_topic() const { return failed_topic_; }

  // These let InputControl decide how far each topic is taken. A topic is an index below topic_count().
  size_t topic_count() const { return topics_.size(); }
  const TopicScan& scan(size_t topic) const { return topics_[topic]->scan; }
  Uuid topic_id(size_t topic) const { return topics_[topic]->progress().id; }
  std::span<const TopicSubscription::Source> decodings(size_t topic) const { return topics_[topic]->subscription.sources; }
  // take() returns only the records below `ends`.
  void set_limit(size_t topic, std::optional<EndOffsets> ends);
  // No further record is taken, or counts as lag.
  void finish(size_t topic);
  // Whether no record below `ends` is left.
  bool has_taken(size_t topic, const EndOffsets& ends) const;
  EndOffsets taken_offsets(size_t topic) const;
  // False until the job has a position of its own, not counting those of set_first_offsets().
  bool has_positions(size_t topic) const;
  // The offsets after the records that have been queued.
  EndOffsets arrived_offsets(size_t topic) const;
  // Whether the reader has met offsets that compaction has removed, since the last call. It does so before they are passed.
  bool take_gap(size_t topic);

  void close();

 private:
  struct PartitionState {
    size_t watermark_index = 0;  // the same for all sources of the topic
    LogPosition taken;
    Offset target = kNoOffset;  // the end offset at Topic::target_set_at
    Offset checked_for_gaps = Offset(0);
  };
  // The sources that read the same records.
  struct Topic {
    TopicScan scan;
    std::vector<size_t> sources;
    TopicSubscription subscription;
    std::map<PartitionIndex, PartitionState> partitions;
    int64_t unpublished_records = 0;
    bool has_metadata = false;
    bool is_at_first_offsets = false;  // all of `partitions` are from set_first_offsets(), and no record has been taken
    bool has_start = false;            // it has a start that is stored as positions
    std::optional<ScanRange> start;    // that start, until the positions are known
    std::optional<Error> start_error;  // why they are not known, or why pass_gaps() has failed
    std::optional<Error> stop;         // a source has reached a record at which it stops
    TopicProgress last_progress;       // used while there is no reader
    // The job may never reach the end of a busy topic. Catch-up is therefore measured against a snapshot of the end offsets (the
    // target), which is renewed each time it is reached.
    std::optional<MonoTime> target_set_at;
    std::optional<MonoTime> reached_at;  // the target_set_at of the last target that was reached

    std::optional<TableEnds> table_ends;
    SkippedOffsets omitted;  // until start()

    std::optional<EndOffsets> limit;
    bool is_finished = false;

    // The first queued chunk that has records below `limit`.
    std::deque<DecodedChunkPtr>::const_iterator next_chunk() const;
    bool has_input() const { return next_chunk() != subscription.queue.end(); }
    // Makes those records the first chunk of the queue.
    void bring_forward();
    bool has_any_source(const Sources& sources) const;
    const TopicProgress& progress() const;
    // The position after the taken records, and after the transaction markers that follow them.
    LogPosition position(PartitionIndex partition, const PartitionProgress& progress) const;
    // The offset of the next record that take() returns; kNoOffset if it is not known.
    Offset next_offset(PartitionIndex partition, const PartitionProgress& progress) const;
    int64_t lag() const;
    bool has_reached_target() const;
  };
  runtime::Task<Result<void>> find_start_offsets(Topic* topic, client::Patience patience);
  void move_past(Topic& topic, const PassedGap& gap);
  PartitionState& state(Topic& topic, PartitionIndex partition);
  // Takes the first chunk of the queue, or its part before a record at which a source stops.
  static DecodedChunkPtr take_chunk(Topic& topic);
  void on_taken(Topic& topic, const DecodedChunk& chunk);
  // The index in topics_; nullopt for a source that is not read.
  std::optional<size_t> topic_of(size_t source) const;

  TopicReaders& readers_;
  const std::vector<SourceDefinition>& sources_;
  std::vector<SourceWatermark>& watermarks_;
  std::vector<std::unique_ptr<Topic>> topics_;
  std::vector<StoredPosition> removed_positions_;  // they replace the stored positions of partitions that no longer exist
  size_t next_topic_ = 0;
  SourceCounts counts_;
  std::string failed_topic_;
  runtime::WaitQueue wakeups_;
};

}  // namespace weir::streams
