#include "weir/storage/segment.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"

namespace weir::storage {
namespace {

constexpr size_t kIndexSpillEntries = 256;  // entries of one index in memory before the writer writes them
constexpr size_t kCopyBytes = 1 << 20;      // the chunk size for copying a segment
constexpr std::string_view kAllSuffixes[] = {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix};

}  // namespace

bool Segment::must_roll(const LogOptions& options, size_t bytes, TimestampMs max_timestamp, Offset last_offset,
                        TimestampMs now) const {
  if (size_bytes_ == 0) return last_offset - data_.base_offset > INT32_MAX;  // a leader's log can start with a large gap
  if (size_bytes_ > options.segment_bytes - static_cast<int64_t>(bytes)) return true;
  if (last_offset - data_.base_offset > INT32_MAX) return true;
  if (static_cast<int64_t>(data_.offset_index.entries()) >=
      options.segment_index_bytes / static_cast<int64_t>(OffsetEntry::kBytes))
    return true;
  if (static_cast<int64_t>(data_.time_index.entries()) >=
      options.segment_index_bytes / static_cast<int64_t>(TimeEntry::kBytes) - 1)
    return true;
  // Measure age by record timestamps where they exist, so that a follower rolls at the same offset as its leader.
  const bool has_time = first_timestamp_.value_or(kNoTimestamp) >= 0;
  // Use 128 bits, because a producer can send any timestamp.
  const __int128 age =
      has_time ? static_cast<__int128>(max_timestamp) - *first_timestamp_ : static_cast<__int128>(now) - created_ms_;
  return age > options.segment_ms - roll_jitter_ms_;
}

void Segment::on_append(Offset last_offset, TimestampMs max_timestamp, size_t bytes, int64_t index_interval_bytes) {
  WEIR_ASSERT(!sealed_ && last_offset >= data_.base_offset, last_offset, data_.base_offset);
  WEIR_ASSERT(last_offset - data_.base_offset <= INT32_MAX && size_bytes_ <= INT32_MAX, last_offset, data_.base_offset,
              size_bytes_);
  if (size_bytes_ == 0) first_timestamp_ = max_timestamp;
  if (max_timestamp > largest_.timestamp) largest_ = {max_timestamp, last_offset, kNoLeaderEpoch};
  if (bytes_since_entry_ > index_interval_bytes) {
    data_.offset_index.append({static_cast<int32_t>(last_offset - data_.base_offset), static_cast<int32_t>(size_bytes_)});
    append_time_entry();
    bytes_since_entry_ = 0;
  }
  bytes_since_entry_ += static_cast<int64_t>(bytes);
  size_bytes_ += static_cast<int64_t>(bytes);
  indexes_synced_ = false;
}

void Segment::append_time_entry() {
  if (largest_.timestamp < 0 || (data_.time_index.newest() && data_.time_index.newest()->timestamp >= largest_.timestamp)) return;
  data_.time_index.append({largest_.timestamp, static_cast<int32_t>(largest_.offset - data_.base_offset)});
}

void Segment::on_written(size_t bytes) {
  data_.written_bytes += static_cast<int64_t>(bytes);
  WEIR_ASSERT(data_.written_bytes <= size_bytes_, data_.written_bytes, size_bytes_);
}

void Segment::on_synced(int64_t bytes) {
  WEIR_ASSERT(bytes >= 0 && bytes <= data_.written_bytes, bytes, data_.written_bytes);
  synced_bytes_ = std::max(synced_bytes_, bytes);
}

bool Segment::becomes_nearly_full(int64_t segment_bytes) {
  return data_.written_bytes >= segment_bytes - segment_bytes / 16 && !std::exchange(was_nearly_full_, true);
}

void Segment::seal() {
  WEIR_ASSERT(!sealed_ && largest_known_, data_.base_offset);
  sealed_ = true;
  append_time_entry();
}

runtime::Task<Result<TruncationPoint>> Segment::find_truncation_point(Offset offset) {
  TruncationPoint at{.end = offset};
  WEIR_CO_TRY(at.file, co_await log_file());
  at.position = data_.written_bytes;
  SegmentScan scan(at.file, 0, data_.written_bytes);
  for (;;) {
    WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, co_await scan.next());
    if (!batch) co_return at;
    if (batch->last_offset() >= offset) {
      at.position = scan.position();
      at.end = std::min(offset, batch->first_offset());
      co_return at;
    }
    if (batch->max_timestamp() > at.largest.timestamp)
      at.largest = {batch->max_timestamp(), batch->last_offset(), kNoLeaderEpoch};
  }
}

// The old file is unlinked by the rename and disappears when the last file range releases it.
runtime::Task<Result<void>> Segment::replace_with_prefix_copy(std::shared_ptr<runtime::File> file, int64_t bytes) {
  const std::string name = path(kLogSuffix);
  const std::string copy_name = name + std::string(kCleanedSuffix);  // after a crash, the next load deletes this file
  WEIR_CO_TRY(const std::unique_ptr<runtime::File> copy, co_await data_.files.disk().open(copy_name, runtime::OpenMode::kCreate));
  WEIR_CO_CHECK(co_await copy->truncate(0));
  const auto end = static_cast<uint64_t>(bytes);
  Bytes chunk(std::min<uint64_t>(end, kCopyBytes));
  for (uint64_t at = 0; at < end; at += chunk.size()) {
    chunk.resize(std::min<uint64_t>(end - at, chunk.size()));
    WEIR_CO_CHECK(co_await read_fully(*file, at, chunk));
    const ByteView part(chunk);
    WEIR_CO_CHECK(co_await copy->write_at(at, {&part, 1}));
  }
  WEIR_CO_CHECK(co_await copy->sync_data());
  WEIR_CO_CHECK(co_await data_.files.disk().rename(copy_name, name));
  data_.log_handle.close();
  co_return Result<void>();
}

runtime::Task<Result<void>> Segment::truncate(TruncationPoint at) {
  WEIR_ASSERT(at.position <= data_.written_bytes && data_.written_bytes == size_bytes_, at.position, data_.written_bytes,
              size_bytes_);
  if (reader_.has_live_range_beyond(at.position)) {
    WEIR_CO_CHECK(co_await replace_with_prefix_copy(std::move(at.file), at.position));
  } else {
    WEIR_CO_CHECK(co_await at.file->truncate(static_cast<uint64_t>(at.position)));
  }
  WEIR_CO_TRY(std::vector<AbortedTransaction> aborted, co_await load_aborted());
  std::erase_if(aborted, [&](const AbortedTransaction& entry) { return entry.last_offset >= at.end; });
  WEIR_CO_CHECK(co_await data_.files.disk().remove(path(kTxnIndexSuffix)));
  txn_index_.replace(std::move(aborted));
  const int64_t relative_end = at.end - data_.base_offset;
  const auto is_truncated = [=](const auto& entry) { return entry.relative_offset >= relative_end; };
  WEIR_CO_CHECK(co_await data_.offset_index.truncate(data_.files, path(kOffsetIndexSuffix), is_truncated));
  WEIR_CO_CHECK(co_await data_.time_index.truncate(data_.files, path(kTimeIndexSuffix), is_truncated));
  size_bytes_ = data_.written_bytes = at.position;
  synced_bytes_ = kSyncUnknown;
  sealed_ = indexes_synced_ = false;
  if (at.position == 0) first_timestamp_.reset();
  largest_ = at.largest;
  largest_known_ = true;
  co_return Result<void>();
}

runtime::Task<TimestampMs> Segment::last_write_ms() {
  if (size_bytes_ == 0) co_return created_ms_;
  const Result<runtime::DirEntry> file = co_await data_.files.disk().stat(path(kLogSuffix));
  co_return file ? file->modified_ms : created_ms_;  // other operations report disk errors
}

void Segment::close_files() {
  data_.log_handle.close();
  data_.offset_index.close_file();
  data_.time_index.close_file();
}

bool Segment::must_spill() const {
  return !sealed_ && (data_.offset_index.unwritten() >= kIndexSpillEntries || data_.time_index.unwritten() >= kIndexSpillEntries);
}

runtime::Task<Result<void>> Segment::write_indexes() {
  WEIR_CO_CHECK(co_await data_.offset_index.write(data_.files, path(kOffsetIndexSuffix)));
  WEIR_CO_CHECK(co_await data_.time_index.write(data_.files, path(kTimeIndexSuffix)));
  co_return co_await txn_index_.write(data_.files.disk(), path(kTxnIndexSuffix));
}

runtime::Task<Result<void>> Segment::write_aborted() { return txn_index_.write(data_.files.disk(), path(kTxnIndexSuffix)); }
runtime::Task<Result<void>> Segment::sync_aborted() { return txn_index_.sync(data_.files.disk(), path(kTxnIndexSuffix)); }
runtime::Task<Result<void>> Segment::rewrite_aborted() {
  return txn_index_.write_anew(data_.files.disk(), path(kTxnIndexSuffix));
}

runtime::Task<Result<void>> Segment::sync_indexes() {
  WEIR_CO_CHECK(co_await data_.offset_index.sync(data_.files, path(kOffsetIndexSuffix)));
  WEIR_CO_CHECK(co_await data_.time_index.sync(data_.files, path(kTimeIndexSuffix)));
  co_return co_await txn_index_.sync(data_.files.disk(), path(kTxnIndexSuffix));
}

void Segment::begin_cleaned() {
  begin_recovery();
  data_.mark = kCleanedSuffix;
}

runtime::Task<Result<void>> Segment::mark_files(std::string_view mark) {
  for (const std::string_view suffix : kAllSuffixes) {
    const std::string from = path(suffix);
    Result<void> renamed = co_await data_.files.disk().rename(from, from.substr(0, from.size() - data_.mark.size()).append(mark));
    // A full disk may have no space for the new name, and that is when deletion matters most.
    const bool is_deletion = mark == kDeletedSuffix;
    if (!renamed && is_deletion && renamed.error().code() == ErrorCode::kNoSpace)
      renamed = co_await data_.files.disk().remove(from);
    if (!renamed && renamed.error().code() != ErrorCode::kNotFound) co_return fail(renamed.error());
  }
  data_.mark = mark;
  co_return Result<void>();
}

runtime::Task<Result<void>> Segment::mark_deleted() {
  close_files();
  WEIR_CO_CHECK(co_await mark_files(kDeletedSuffix));
  close_files();  // a read may have reopened a file under its old name
  co_return Result<void>();
}

runtime::Task<Result<void>> Segment::remove_files() {
  close_files();
  for (const std::string_view suffix : kAllSuffixes) WEIR_CO_CHECK(co_await data_.files.disk().remove(path(suffix)));
  data_.mark = kDeletedSuffix;
  co_return Result<void>();
}

}  // namespace weir::storage
