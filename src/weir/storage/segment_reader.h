// Finds and reads batches in one segment, by offset or by timestamp.
//
// Owner: Segment.
//
// Shard: runs on the log's shard.
//
// Invariants:
// - Reads stay within the written bytes of the .log file.
// - Index files have no checksums, so an entry read from a file is verified against its batch before it is used. After a
//   mismatch, reads scan from the start of the segment until the indexes are rebuilt.
// - While a reader holds a file range from find_range(), has_live_range_beyond() is true for every position before its end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/record/batches.h"
#include "weir/storage/log.h"
#include "weir/storage/segment_data.h"
#include "weir/storage/segment_scan.h"

namespace weir::storage {

struct SegmentRead {
  ReadResult result;
  bool reached_end = false;  // the segment has no record at or after the requested offset
};

class SegmentReader {
 public:
  explicit SegmentReader(SegmentData& data) : data_(data) {}
  SegmentReader(const SegmentReader&) = delete;
  SegmentReader& operator=(const SegmentReader&) = delete;

  // See Log::read(). The result is empty if this segment has no such batch.
  Task<Result<SegmentRead>> read(Offset from, Offset below, size_t bytes_max, bool at_least_one_batch);
  // The zero-copy variant of read(): returns the position and length of the batches in the file, from `bytes_min` to `bytes_max`
  // bytes, without reading them. `written_end` is the offset after the last batch written to this segment, and must be at least
  // `below`. `begin` is the position of the first batch, if known. Returns nullopt if the caller must use read() instead.
  Task<Result<std::optional<LogRange>>> find_range(Offset from, Offset below, Offset written_end, size_t bytes_max,
                                                   size_t bytes_min, std::optional<int64_t> begin);
  // Scans to the end of the written data, starting no later than the batch with `offset`. kNoOffset starts at the first batch.
  Task<Result<SegmentScan>> scan_from(Offset offset, size_t chunk_bytes = SegmentScan::kChunkBytes);

  // Returns an offset below which all records are older than `target`.
  Task<Result<Offset>> offset_before(TimestampMs target);
  // Scans the whole segment. Returns the largest timestamp and the last offset of its batch.
  Task<Result<TimestampOffset>> find_largest_timestamp();
  // Checks a time index entry against the log: whether the batch that it refers to exists and has that timestamp.
  Task<Result<bool>> verify(TimeEntry entry);
  // Like verify(), for the last time index entry. Also checks that no batch after the last offset index entry has a later
  // timestamp.
  Task<Result<bool>> verify_newest(TimeEntry newest);

  bool indexes_damaged() const { return indexes_damaged_; }
  // Call this when the indexes have been reset or rebuilt.
  void clear_indexes_damaged() { indexes_damaged_ = false; }
  // Whether a file range from find_range() that extends beyond byte `position` may still be in use, for example by a fetch
  // response that is being sent.
  bool has_live_range_beyond(int64_t position) const { return range_token_.use_count() > 1 && live_ranges_end_ > position; }

 private:
  // Returns where a scan for `offset` can start: the position of a batch that ends at or before it, or 0.
  Task<Result<int64_t>> position_before(Offset offset);
  // Returns the position of the batch that contains `from`, or of the next batch, if it starts before byte `end`.
  Task<Result<std::optional<int64_t>>> position_of(runtime::File& file, Offset from, int64_t end);
  // Reads the batch header at `position`. Returns nullopt if there is no valid one.
  Task<Result<std::optional<record::BatchSpan>>> span_at(int64_t position);
  // Returns the batch that `entry` points to. If it is missing or ends after the entry's offset, marks the indexes as damaged and
  // returns nullopt.
  Task<Result<std::optional<record::BatchSpan>>> verified_span(OffsetEntry entry);

  SegmentData& data_;
  std::shared_ptr<const void> range_token_;  // each range holds a copy, so use_count() > 1 while any is in use
  int64_t live_ranges_end_ = 0;              // the highest end position of those ranges; an upper bound
  bool indexes_damaged_ = false;
};

}  // namespace weir::storage
