// The log cleaner of a node. It repeatedly selects the dirtiest compacted log and compacts it.
//
// Owner: the node.
//
// Shard: runs on the shard that owns the logs. CPU-heavy work runs on offload threads.
//
// Invariants:
// - One log is compacted at a time, within log.cleaner.io.max.bytes.per.second. See cleaning_pass.h for memory limits.
// - Internal topics have priority.
// - A log whose compaction fails is skipped for a while and does not delay other logs.
// - Tombstones and transaction markers expire only in a pass that began while all replicas of the partition were in sync.
// - cleaner-offset-checkpoint lists an offset only when everything below it is durably compacted.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>

#include "weir/storage/clean/cleaning_pass.h"
#include "weir/storage/log_manager.h"

namespace weir::storage {

struct CleanerOptions {
  Duration pause = 15s;                    // log.cleaner.backoff.ms: the wait when no log is dirty enough
  double io_bytes_per_second_max = 1e300;  // log.cleaner.io.max.bytes.per.second
  PassOptions pass;                        // `pass.rules` is replaced with the topic's rules
};

// Supplies the current configuration. It is read on each use, so changes apply at once.
class CleanerConfig {
 public:
  virtual CleanerOptions options() const = 0;
  // Returns nullopt if the topic is not compacted.
  virtual std::optional<CleaningRules> rules_of(std::string_view topic) const = 0;
  // Whether all assigned replicas are known to have every record below the high watermark.
  virtual bool are_replicas_in_sync(const TopicPartition& partition) const = 0;

 protected:
  ~CleanerConfig() = default;
};

// Cumulative metrics, and the statistics of the last pass.
struct CleanerStats {
  uint64_t passes = 0;
  uint64_t failures = 0;
  uint64_t bytes_read = 0;
  uint64_t bytes_written = 0;
  uint64_t bytes_reclaimed = 0;
  PassCounts last;
  Duration last_duration{};
  double max_dirty_ratio = 0;     // the dirty ratio of the dirtiest log
  int64_t overdue_ms = 0;         // the longest time by which a log exceeds max.compaction.lag.ms
  int64_t awaiting_replicas = 0;  // compacted logs whose tombstones and markers cannot expire
  MonoTime last_scan;             // when the cleaner last checked for work
};

class Cleaner {
 public:
  // All arguments must outlive the cleaner.
  Cleaner(runtime::Environment& environment, LogManager& logs, const CleanerConfig& config);

  // Runs until `stop` is requested, which also cancels the current pass.
  Task<void> run(runtime::StopToken stop);

  // The logs whose last compaction failed, with the error.
  const std::map<TopicPartition, Error>& failures() const { return failures_; }
  const CleanerStats& stats() const { return stats_; }
  const LogManager& logs() const { return logs_; }
  // The bytes of the log that await compaction.
  int64_t dirty_bytes(const TopicPartition& partition) const;

 private:
  struct CompactedLog {
    TopicPartition partition;
    CleaningRules rules;
  };
  Task<std::vector<CompactedLog>> compacted() const;
  Candidate candidate_of(const CompactedLog& found, Log& log) const;
  Task<std::optional<CompactedLog>> choose_next();
  Task<void> load_timestamps(const CompactedLog& found);
  Task<Result<void>> clean(CompactedLog next, CleanerOptions options, runtime::StopToken stop);
  void report_replica_state(const TopicPartition& partition, bool replicas_in_sync);
  void record_failure(const TopicPartition& partition, const Error& error);
  void record_pass(const CompactedLog& cleaned, const CleaningPass& pass, Duration duration);

  runtime::Environment& environment_;
  LogManager& logs_;
  const CleanerConfig& config_;
  std::shared_ptr<Throttle> throttle_ = std::make_shared<Throttle>();
  std::map<TopicPartition, Error> failures_;
  std::map<TopicPartition, MonoTime> retry_at_;  // logs to skip until the given time
  std::set<TopicPartition> partially_cleaned_;
  std::set<TopicPartition> reported_awaiting_replicas_;  // the logs whose last pass could not expire tombstones
  CleanerStats stats_;
};

}  // namespace weir::storage
