// One compaction of one log. It scans the dirty section for the last offset of each key, then rewrites the log up to there
// without the superseded records.
//
// Owner: shared by the Cleaner and the log that runs it as a task.
//
// Shard: runs on the log's shard. CPU-heavy work runs on offload threads.
//
// Invariants:
// - Memory is limited to key_bytes_max for the keys, two buffers of buffer_bytes, and any single larger batch.
// - Segments are replaced oldest first, each group durably before the next, so a marker or tombstone is never removed before the
//   records that it applies to.
// - A pass that ends early, for any reason, leaves a log that is equivalent for consumers.
#pragma once

#include "weir/storage/clean/chunk_reader.h"
#include "weir/storage/clean/cleanable_log.h"
#include "weir/storage/clean/record_filter.h"
#include "weir/storage/clean/selection.h"
#include "weir/storage/clean/throttle.h"

namespace weir::storage {

struct PassOptions {
  CleaningRules rules;
  bool replicas_in_sync = true;  // see FilterRules
  size_t key_bytes_max = 48 << 20;
  double key_load = 0.9;
  size_t buffer_bytes = 1 << 20;
  // Planted bugs, which the tests must detect.
  bool planted_marker_before_data = false;
  bool planted_aborted_key_wins = false;
  bool planted_swap_before_sync = false;
};

struct PassCounts {
  int64_t bytes_read = 0;
  int64_t bytes_written = 0;
  int64_t bytes_before = 0;  // the size of the replaced segments
  int64_t bytes_after = 0;
  FilterCounts records;
  double key_table_used = 0;  // the fraction of the key table's capacity in use
};

// Describes the sealed segments of a log without reading their files.
std::vector<SegmentToClean> sealed_segment_info(const CleanableLog& log);

class CleaningPass final : public LogTask {
 public:
  CleaningPass(const PassOptions& options, std::shared_ptr<Throttle> throttle)
      : options_(options), throttle_(std::move(throttle)) {}

  Task<void> run(CleanableLog log) override;
  // Makes the pass end soon with kCancelled.
  void cancel() { stop_.request_stop(); }

  // Valid once `finished` is set. Errors: kCancelled (the log was truncated, closed or deleted), kCorruptMessage, and disk
  // errors.
  Result<void> result = fail(ErrorCode::kCancelled);
  bool is_partial = false;  // the key table filled up; the next pass continues from there
  PassCounts counts;

 private:
  using Segments = std::vector<std::shared_ptr<Segment>>;

  Task<Result<void>> clean(CleanableLog& log);
  Task<Result<void>> scan_keys(CleanableLog& log, const Segments& segments, Offset target_end, KeyScan& scan);
  Task<Result<bool>> scan_segment(CleanableLog& log, Segment& segment, KeyScan& scan);
  Task<Result<size_t>> clean_group(CleanableLog& log, Segments rest, std::span<const SegmentToClean> infos, RecordFilter& filter);
  Task<Result<void>> copy(CleanableLog& log, Segment& from, RecordFilter& filter, Segment& to);
  Task<Result<void>> write(CleanableLog& log, RecordFilter& filter, Segment& to);
  Task<Result<void>> finish(runtime::Environment& environment, Segment& cleaned);
  // Called after each chunk. Waits for the throttle, and fails with kCancelled if the pass should end.
  Task<Result<void>> throttle_and_check(CleanableLog& log, size_t bytes);

  PassOptions options_;
  std::shared_ptr<Throttle> throttle_;
  runtime::StopSource stop_;
  uint64_t generation_ = 0;
  Offset target_end_;  // the pass reads only below this offset
  codec::Codecs codecs_;
  Bytes buffer_;                         // input
  Bytes out_;                            // output
  std::vector<RetainedBatch> retained_;  // the batches in out_
};

}  // namespace weir::storage
