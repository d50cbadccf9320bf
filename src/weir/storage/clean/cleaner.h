// The one cleaner of a node: looks which compacted log is the dirtiest, cleans it, looks again.
//
// Owner    node, beside the retention of the same logs.
// Shard    the logs'; what costs time runs on Offload.
// Bounds   one log at a time; log.cleaner.io.max.bytes.per.second; see pass.h for memory.
// Holds    - internal topics come first
//          - a log that cannot be cleaned is left alone for a while and holds up no other
//          - cleaner-offset-checkpoint names an offset only when all below it is clean, durably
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
  Duration pause = 15s;                    // log.cleaner.backoff.ms, when nothing is dirty enough
  double io_bytes_per_second_max = 1e300;  // log.cleaner.io.max.bytes.per.second
  PassOptions pass;                        // but for the rules, which are the topic's
};

// What is configured, asked each time: a change acts at once.
class CleanerConfig {
 public:
  virtual CleanerOptions options() const = 0;
  // nullopt: the topic is not compacted.
  virtual std::optional<CleaningRules> rules_of(std::string_view topic) const = 0;

 protected:
  ~CleanerConfig() = default;
};

// For /metrics; of all passes, or of the last one.
struct CleanerStats {
  uint64_t passes = 0;
  uint64_t failures = 0;
  uint64_t bytes_read = 0;
  uint64_t bytes_written = 0;
  uint64_t bytes_reclaimed = 0;
  PassCounts last;
  Duration last_duration{};
  double max_dirty_ratio = 0;  // share that is dirty of the log where it is the largest
  int64_t overdue_ms = 0;      // since max.compaction.lag.ms asked for a pass, of the log where it is the longest
  MonoTime last_scan;          // when it looked for work last
};

class Cleaner {
 public:
  // All outlive it.
  Cleaner(runtime::Environment& environment, LogManager& logs, const CleanerConfig& config);

  // Cleans until `stop`; what is under way then ends soon.
  Task<void> run(runtime::StopToken stop);

  // Logs that could not be cleaned when it was tried last, and why.
  const std::map<TopicPartition, Error>& failures() const { return failures_; }
  const CleanerStats& stats() const { return stats_; }
  const LogManager& logs() const { return logs_; }
  // Bytes that wait to be cleaned in it.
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
  void record_failure(const TopicPartition& partition, const Error& error);
  void record_pass(const CompactedLog& cleaned, const CleaningPass& pass, Duration duration);

  runtime::Environment& environment_;
  LogManager& logs_;
  const CleanerConfig& config_;
  std::shared_ptr<Throttle> throttle_ = std::make_shared<Throttle>();
  std::map<TopicPartition, Error> failures_;
  std::map<TopicPartition, MonoTime> retry_at_;  // until then
  std::set<TopicPartition> partially_cleaned_;
  CleanerStats stats_;
};

}  // namespace weir::storage
