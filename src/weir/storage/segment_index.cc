// Loading the largest timestamp of a segment, and rebuilding its indexes. Index files have no checksums, and a wrong entry would
// make a reader skip records or retention delete a segment too early, so entries are verified against the log.

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/storage/segment.h"

namespace weir::storage {

runtime::Task<Result<TimestampOffset>> Segment::load_largest_timestamp() {
  if (largest_known_) co_return largest_;
  const Result<std::optional<TimeEntry>> newest = co_await data_.time_index.load_newest(data_.files, path(kTimeIndexSuffix));
  if (!newest && newest.error().code() != ErrorCode::kCorruptMessage) co_return fail(newest.error());
  TimestampOffset found;
  if (newest && *newest) found = {(*newest)->timestamp, data_.base_offset + (*newest)->relative_offset, kNoLeaderEpoch};
  // The time index of the newest segment has no final entry yet. load_end() accounts for the batches after its last entry.
  bool is_valid = newest.has_value();
  if (is_valid && sealed_ && *newest) {
    WEIR_CO_TRY(is_valid, co_await reader_.verify_newest(**newest));
  } else if (is_valid && sealed_ && data_.written_bytes > 0) {
    is_valid = false;  // the records have no timestamps, or all entries are lost
  }
  if (!is_valid) {
    WEIR_CO_TRY(found, co_await reader_.find_largest_timestamp());
  }
  if (!largest_known_) largest_ = found;
  largest_known_ = true;
  co_return largest_;
}

runtime::Task<Result<void>> Segment::rebuild_indexes(int64_t index_interval_bytes) {
  WEIR_ASSERT(is_complete(), data_.written_bytes, size_bytes_);
  WEIR_CO_TRY(SegmentScan scan, co_await reader_.scan_from(kNoOffset, size_t{1} << 20));
  Segment fresh(data_.files, data_.dir, data_.base_offset);
  for (;;) {
    WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, co_await scan.next());
    if (!batch) break;
    if (batch->last_offset() < data_.base_offset || batch->last_offset() - data_.base_offset > INT32_MAX) {
      co_return fail(ErrorCode::kCorruptMessage,
                     fmt::format("{}: offset {} is outside the range of the segment", path(kLogSuffix), batch->last_offset()));
    }
    fresh.on_append(batch->last_offset(), batch->max_timestamp(), batch->size_bytes(), index_interval_bytes);
  }
  fresh.seal();
  data_.offset_index.replace(std::move(fresh.data_.offset_index).take());
  data_.time_index.replace(std::move(fresh.data_.time_index).take());
  largest_ = fresh.largest_;
  largest_known_ = true;
  indexes_synced_ = false;
  reader_.clear_indexes_damaged();
  co_return Result<void>();
}

}  // namespace weir::storage
