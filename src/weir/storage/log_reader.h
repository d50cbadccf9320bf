// Serves the reads of one log from its tail cache or its segments, and rebuilds the indexes that a read finds corrupt. See log.h
// for the contract of each read.
//
// Owner: Log::Core.
//
// Shard: runs on the log's shard.
//
// Invariants:
// - Reads return only data below the written offset.
// - Reads run without the maintenance lock. A read that overlaps a truncation or segment replacement is discarded or repeated.
// - The cached batches are consecutive and end at the log end offset.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/codec/compression.h"
#include "weir/runtime/task_group.h"
#include "weir/storage/log_context.h"
#include "weir/storage/log_flusher.h"
#include "weir/storage/log_writer.h"
#include "weir/storage/segment_list.h"
#include "weir/storage/tail_cache.h"

namespace weir::storage {

// The first record of `batch` in [from, below) whose timestamp is at least `target`.
Result<std::optional<TimestampOffset>> first_record_at(const record::AnyBatch& batch, TimestampMs target, Offset from,
                                                       Offset below, codec::Codecs& codecs);

class LogReader {
 public:
  // `tasks` runs the index repairs and must be destroyed before the reader.
  LogReader(LogContext& context, const SegmentList& segments, LogWriter& writer, LogFlusher& flusher, runtime::TaskGroup& tasks)
      : context_(context),
        segments_(segments),
        writer_(writer),
        flusher_(flusher),
        tasks_(tasks),
        tail_(context.services.tail_cache) {}

  // Adds an appended batch to the tail cache. Returns the bytes to write, which can be a copy in the cache's arena.
  SharedBytes cache(Offset base, Offset last, SharedBytes batch) {
    if (!context_.services.has_readers || tail_.is_unread()) {
      tail_.clear();
      return batch;
    }
    SharedBytes cached = context_.services.tail_cache.settle(std::move(batch));
    tail_.push(base, last, cached);
    return cached;
  }
  void truncate_cache(Offset end) { tail_.truncate(end); }
  void clear_cache() { tail_.clear(); }

  Result<std::optional<ReadResult>> read_tail(Offset from, Offset below, size_t bytes_max, bool at_least_one_batch);
  Task<Result<ReadResult>> read(Offset from, Offset below, size_t bytes_max, bool at_least_one_batch);
  Task<std::optional<LogRange>> find_range(Offset from, Offset below, size_t bytes_max);
  Task<Result<std::optional<TimestampOffset>>> offset_for_timestamp(TimestampMs target, Offset below, codec::Codecs& codecs);
  Task<Result<std::optional<TimestampOffset>>> max_timestamp(codec::Codecs& codecs, Deadline deadline);
  Task<Result<std::vector<AbortedTransaction>>> aborted_transactions(Offset from, Offset below);

 private:
  // Where a file range has ended. A sequential reader continues there, and needs no index lookup for it.
  struct RangeEnd {
    uint64_t generation = 0;  // of the segment list
    Offset segment = kNoOffset;
    Offset next_offset = kNoOffset;
    int64_t position = 0;
  };

  std::optional<int64_t> known_position(const Segment& segment, Offset from) const;
  Task<void> wait_for_maintenance();
  template <typename Lookup>
  auto retry_until_stable(Lookup lookup) -> decltype(lookup());
  Task<Result<std::optional<TimestampOffset>>> find_timestamp(TimestampMs target, Offset below, codec::Codecs& codecs);
  Task<Result<std::optional<TimestampOffset>>> find_max_timestamp(codec::Codecs& codecs, Deadline deadline);
  Task<Result<std::vector<AbortedTransaction>>> find_aborted(Offset from, Offset below);
  void repair_index_if_corrupt(const std::shared_ptr<Segment>& segment);
  static Task<void> rebuild_index(LogReader* self, std::shared_ptr<Segment> segment);

  LogContext& context_;
  const SegmentList& segments_;
  LogWriter& writer_;
  LogFlusher& flusher_;
  runtime::TaskGroup& tasks_;
  LogTail tail_;
  RangeEnd last_range_;
};

}  // namespace weir::storage
