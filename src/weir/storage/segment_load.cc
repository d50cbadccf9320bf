// Checking a segment that is found on disk, and resetting its accounting for recovery.
#include "weir/base/assert.h"
#include "weir/storage/segment.h"

namespace weir::storage {
namespace {

// A corrupt or missing index is not fatal, because it can be rebuilt from the log.
bool is_damage(const Error& error) { return error.code() == ErrorCode::kCorruptMessage || error.code() == ErrorCode::kNotFound; }

}  // namespace

void Segment::on_log_found(uint64_t bytes) {
  WEIR_ASSERT(size_bytes_ == 0 && !sealed_, data_.base_offset);
  size_bytes_ = data_.written_bytes = synced_bytes_ = static_cast<int64_t>(bytes);
  index_files_ = 0;
  txn_index_.found(false);
  largest_ = {};
  largest_known_ = false;  // loaded from the time index on demand
}

void Segment::on_index_found(std::string_view suffix, uint64_t bytes) {
  if (suffix == kTxnIndexSuffix) {
    txn_index_.found(true);
    return;
  }
  WEIR_ASSERT(suffix == kOffsetIndexSuffix || suffix == kTimeIndexSuffix, suffix);
  if (suffix == kOffsetIndexSuffix)
    data_.offset_index.start(bytes);
  else
    data_.time_index.start(bytes);
  ++index_files_;
}

runtime::Task<Result<bool>> Segment::check_indexes_after_clean_stop(bool is_newest) {
  const bool both_exist = index_files_ == kIndexFiles;
  if (size_bytes_ > 0 && !both_exist) co_return false;
  if (size_bytes_ == 0 && data_.offset_index.entries() + data_.time_index.entries() > 0) co_return false;
  if (size_bytes_ == 0 || !is_newest) {
    indexes_synced_ = both_exist;
    co_return true;
  }
  const Result<std::optional<OffsetEntry>> last = co_await data_.offset_index.load_newest(data_.files, path(kOffsetIndexSuffix));
  const Result<std::optional<TimeEntry>> newest = co_await data_.time_index.load_newest(data_.files, path(kTimeIndexSuffix));
  for (const Error* error : {last ? nullptr : &last.error(), newest ? nullptr : &newest.error()}) {
    if (error == nullptr) continue;
    if (is_damage(*error)) co_return false;
    co_return fail(*error);
  }
  if (*last && ((*last)->relative_offset <= 0 || (*last)->position <= 0 || (*last)->position >= size_bytes_)) co_return false;
  if (*newest && ((*newest)->timestamp < 0 || (*newest)->relative_offset < 0)) co_return false;
  indexes_synced_ = true;
  co_return true;
}

runtime::Task<Result<bool>> Segment::check_indexes_after_crash() {
  indexes_synced_ = true;
  if (size_bytes_ == 0) co_return true;
  const Result<std::optional<OffsetEntry>> last = co_await data_.offset_index.load_newest(data_.files, path(kOffsetIndexSuffix));
  if (!last && !is_damage(last.error())) co_return fail(last.error());
  indexes_synced_ =
      index_files_ == kIndexFiles && last && (!*last || ((*last)->relative_offset > 0 && (*last)->position < size_bytes_));
  co_return indexes_synced_;
}

runtime::Task<Result<TimestampMs>> Segment::load_first_timestamp() {
  if (!first_timestamp_ && data_.written_bytes > 0) {
    WEIR_CO_TRY(auto file, co_await log_file());
    SegmentScan head(std::move(file), 0, data_.written_bytes, record::kHeaderBytes);
    WEIR_CO_TRY(const std::optional<record::AnyBatch> first, co_await head.next());
    if (first) first_timestamp_ = first->max_timestamp();
  }
  co_return first_timestamp_.value_or(kNoTimestamp);
}

runtime::Task<Result<Offset>> Segment::load_end() {
  WEIR_CO_TRY(const TimestampOffset from_index, co_await load_largest_timestamp());
  WEIR_ASSERT(from_index.timestamp >= kNoTimestamp);
  if (size_bytes_ == 0) co_return data_.base_offset;
  if (from_index.timestamp >= 0) {
    WEIR_CO_TRY(const bool is_valid,
                co_await reader_.verify({from_index.timestamp, static_cast<int32_t>(from_index.offset - data_.base_offset)}));
    if (!is_valid) co_return fail(ErrorCode::kCorruptMessage, "the time index does not match the log");
  }
  WEIR_CO_CHECK(co_await load_first_timestamp());
  WEIR_CO_TRY(SegmentScan scan, co_await reader_.scan_from(Offset(INT64_MAX)));
  Offset end = data_.base_offset;
  for (;;) {
    WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, co_await scan.next());
    if (!batch) break;
    if (batch->last_offset() < end) co_return fail(ErrorCode::kCorruptMessage, "offsets are not increasing");
    if (batch->max_timestamp() > largest_.timestamp) largest_ = {batch->max_timestamp(), batch->last_offset(), kNoLeaderEpoch};
    end = batch->next_offset();
  }
  if (scan.next_position() != size_bytes_) co_return fail(ErrorCode::kCorruptMessage, "the last batch is incomplete");
  close_files();
  co_return end;
}

void Segment::begin_recovery() {
  size_bytes_ = data_.written_bytes = synced_bytes_ = 0;
  bytes_since_entry_ = 0;
  largest_ = {};
  largest_known_ = true;
  first_timestamp_.reset();
  data_.offset_index.reset();
  data_.time_index.reset();
  txn_index_.replace({});
  sealed_ = indexes_synced_ = false;
  reader_.clear_indexes_damaged();
}

void Segment::end_recovery() {
  WEIR_ASSERT(data_.written_bytes == 0 && !sealed_, data_.written_bytes);
  data_.written_bytes = size_bytes_;
  synced_bytes_ = kSyncUnknown;
}

}  // namespace weir::storage
