// One pass of compaction over one log: a walk through what is dirty, which finds the last record of each key, then a copy of the
// log up to there without the records that do not count.
//
// Owner    the cleaner, and the log whose task it is.
// Shard    the log's; what costs time runs on Offload.
// Bounds   key_bytes_max for the keys, two buffers of buffer_bytes, and a large batch where there is one.
// Holds    - segments are exchanged from the oldest on, each group durably before the next: no marker and no tombstone is gone
//            before what it speaks of
//          - a pass that ends early, for whatever reason, leaves a log that reads as before
#pragma once

#include "weir/storage/clean/chunk_reader.h"
#include "weir/storage/clean/cleanable_log.h"
#include "weir/storage/clean/record_filter.h"
#include "weir/storage/clean/selection.h"
#include "weir/storage/clean/throttle.h"

namespace weir::storage {

struct PassOptions {
  CleaningRules rules;
  size_t key_bytes_max = 48 << 20;
  double key_load = 0.9;
  size_t buffer_bytes = 1 << 20;
  // Tests of the tests.
  bool planted_marker_before_data = false;
  bool planted_aborted_key_wins = false;
  bool planted_swap_before_sync = false;
};

struct PassCounts {
  int64_t bytes_read = 0;
  int64_t bytes_written = 0;
  int64_t bytes_before = 0;  // of the segments that were exchanged
  int64_t bytes_after = 0;
  FilterCounts records;
  double key_table_used = 0;  // of its keys_max
};

// The sealed segments of a log, as far as they are known without a look at the files.
std::vector<SegmentToClean> sealed_segment_info(const CleanableLog& log);

class CleaningPass final : public LogTask {
 public:
  CleaningPass(const PassOptions& options, std::shared_ptr<Throttle> throttle)
      : options_(options), throttle_(std::move(throttle)) {}

  Task<void> run(CleanableLog log) override;
  // Ends it soon, with kCancelled.
  void cancel() { stop_.request_stop(); }

  // Once it is over. Errors: kCancelled (the log was truncated, closed or deleted meanwhile), kCorruptMessage, what its disk
  // says.
  Result<void> result = fail(ErrorCode::kCancelled);
  bool is_partial = false;  // for want of room for the keys: the next pass goes on there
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
  // After each piece of work: waits its turn, and says when there is no more use in going on.
  Task<Result<void>> throttle_and_check(CleanableLog& log, size_t bytes);

  PassOptions options_;
  std::shared_ptr<Throttle> throttle_;
  runtime::StopSource stop_;
  uint64_t generation_ = 0;
  Offset target_end_;  // all that is read lies below
  codec::Codecs codecs_;
  Bytes buffer_;                         // what is read
  Bytes out_;                            // what is written
  std::vector<RetainedBatch> retained_;  // the batches in out_
};

}  // namespace weir::storage
