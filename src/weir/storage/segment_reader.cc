#include "weir/storage/segment_reader.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/runtime/cached_file.h"

namespace weir::storage {
namespace {

constexpr size_t kSlackBytes = 8 << 10;  // read in addition to the request, to skip batches before `from`
constexpr size_t kStepBytes = 4 << 10;   // the read size while skipping: the usual index interval

constexpr size_t kPrefetchBytesMax = 2 << 20;  // limits how long one read occupies an I/O thread

// Loads a range together with the batch header at its end. Reading that header first would leave a single cached page in the way
// of the kernel's readahead, which then takes more than twice the CPU time.
Task<void> prefetch_range(runtime::File& file, int64_t begin, int64_t end) {
  auto* const cached = dynamic_cast<runtime::CachedFile*>(&file);
  const size_t size = static_cast<size_t>(end - begin) + record::kHeaderBytes;
  if (cached != nullptr && size <= kPrefetchBytesMax) co_await cached->prefetch(static_cast<uint64_t>(begin), size);
}

struct SteppedOver {
  size_t bytes = 0;                       // of the batches that end before `from`; can exceed the chunk
  std::optional<record::BatchSpan> span;  // the next batch, if its header is in the chunk
};

// Skips the batches at the start of `chunk` that end before `from`.
Result<SteppedOver> step_over(ByteView chunk, Offset from) {
  SteppedOver over;
  while (over.bytes < chunk.size()) {
    WEIR_TRY(const std::optional<record::BatchSpan> span, record::peek_span(chunk.subspan(over.bytes)));
    if (!span) break;
    if (span->last_offset >= from) {
      over.span = span;
      break;
    }
    over.bytes += span->bytes;
  }
  return over;
}

struct Taken {
  size_t begin = 0;          // the position of the selected batches, after the skipped ones
  size_t bytes = 0;          // their size; 0 if this chunk has none
  Offset next_offset;        // the offset after them
  bool is_excluded = false;  // the next batch is not below `below`, or exceeds the size limit
  size_t bytes_needed = 0;   // counted from `begin`, for a batch that is incomplete in this chunk
};

// Selects the batches to return from a chunk of a .log file that starts at a batch boundary.
Result<Taken> take(ByteView chunk, Offset from, Offset below, size_t bytes_max, bool at_least_one_batch) {
  WEIR_TRY(const SteppedOver over, step_over(chunk, from));
  Taken taken{.begin = over.bytes};
  std::optional<record::BatchSpan> span = over.span;
  for (;;) {
    const size_t at = taken.begin + taken.bytes;
    if (!span) {  // the header is incomplete; the next chunk starts with it
      if (at < chunk.size())
        taken.bytes_needed = chunk.size() - at <= record::kMagicAt ? record::kMagicAt + 1 : record::kHeaderBytes;
      return taken;
    }
    const bool has_room = taken.bytes + span->bytes <= bytes_max || (taken.bytes == 0 && at_least_one_batch);
    if (span->last_offset >= below || !has_room) {
      taken.is_excluded = true;
      return taken;
    }
    if (at + span->bytes > chunk.size()) {
      taken.bytes_needed = span->bytes;
      return taken;
    }
    taken.bytes += span->bytes;
    taken.next_offset = span->last_offset.next();
    WEIR_TRY(span, record::peek_span(chunk.subspan(taken.begin + taken.bytes)));
  }
}

}  // namespace

Task<Result<SegmentRead>> SegmentReader::read(Offset from, Offset below, size_t bytes_max, bool at_least_one_batch) {
  ReadResult result;
  result.next_offset = from;
  const int64_t end = data_.written_bytes;
  WEIR_CO_TRY(int64_t position, co_await position_before(from));
  WEIR_CO_TRY(const auto file, co_await data_.log_file());
  size_t want = bytes_max + kSlackBytes;
  while (position < end) {
    const size_t count = std::min(want, static_cast<size_t>(end - position));
    const SharedBytes chunk = SharedBytes::allocate(count);
    WEIR_CO_CHECK(co_await read_fully(*file, static_cast<uint64_t>(position), chunk.mutable_view()));
    WEIR_CO_TRY(const Taken taken, take(chunk.view(), from, below, bytes_max, at_least_one_batch));
    if (taken.bytes > 0) {
      result.bytes = taken.bytes;
      result.slices.push_back(chunk.slice(taken.begin, taken.bytes));
      result.next_offset = taken.next_offset;
      co_return SegmentRead{std::move(result), false};
    }
    if (taken.is_excluded) co_return SegmentRead{std::move(result), false};
    position += static_cast<int64_t>(taken.begin);
    want = std::max(taken.bytes_needed, bytes_max + kSlackBytes);
    if (position + static_cast<int64_t>(taken.bytes_needed) > end) {
      co_return fail(ErrorCode::kCorruptMessage, fmt::format("{}: truncated batch at byte {}", data_.path(kLogSuffix), position));
    }
  }
  co_return SegmentRead{std::move(result), true};
}

Task<Result<SegmentScan>> SegmentReader::scan_from(Offset offset, size_t chunk_bytes) {
  int64_t position = 0;
  if (offset != kNoOffset) {
    WEIR_CO_TRY(position, co_await position_before(offset));
  }
  WEIR_CO_TRY(auto file, co_await data_.log_file());
  co_return SegmentScan(std::move(file), position, data_.written_bytes, chunk_bytes);
}

Task<Result<std::optional<int64_t>>> SegmentReader::position_of(runtime::File& file, Offset from, int64_t end) {
  WEIR_CO_TRY(int64_t position, co_await position_before(from));
  Bytes chunk(kStepBytes);
  while (position < end) {
    const size_t count = std::min(chunk.size(), static_cast<size_t>(end - position));
    WEIR_CO_CHECK(co_await read_fully(file, static_cast<uint64_t>(position), MutableBytes(chunk).first(count)));
    WEIR_CO_TRY(const SteppedOver stepped, step_over(ByteView(chunk).first(count), from));
    position += static_cast<int64_t>(stepped.bytes);
    if (stepped.span) co_return position;
    if (stepped.bytes == 0) break;  // the file ends inside a header, which read() reports
  }
  co_return std::nullopt;
}

// A range ends at the end of the written data or at an offset index entry, so the batches in between need not be read.
Task<Result<std::optional<LogRange>>> SegmentReader::find_range(Offset from, Offset below, Offset written_end, size_t bytes_max,
                                                                size_t bytes_min, std::optional<int64_t> begin) {
  WEIR_ASSERT(from < below && below <= written_end, from, below, written_end);
  const int64_t end = data_.written_bytes;
  if (indexes_damaged_ || end < static_cast<int64_t>(bytes_min)) co_return std::nullopt;
  WEIR_CO_TRY(auto file, co_await data_.log_file());
  if (!begin) {
    WEIR_CO_TRY(begin, co_await position_of(*file, from, end));
  }
  if (!begin) co_return std::nullopt;
  const int64_t limit = *begin + static_cast<int64_t>(std::min(bytes_max, size_t{INT32_MAX}));
  const auto range_to = [&](int64_t to, Offset next) -> std::optional<LogRange> {
    if (to - *begin < static_cast<int64_t>(bytes_min)) return std::nullopt;
    if (range_token_ == nullptr) range_token_ = std::make_shared<char>();
    if (range_token_.use_count() == 1) live_ranges_end_ = 0;
    auto lent = data_.files.lend(file, range_token_);
    if (lent == nullptr) return std::nullopt;
    live_ranges_end_ = std::max(live_ranges_end_, to);
    return LogRange{{std::move(lent), static_cast<uint64_t>(*begin), static_cast<size_t>(to - *begin)}, next};
  };
  if (below == written_end && limit >= end) co_return range_to(end, written_end);

  // Find the last indexed batch that starts within the limit and has only visible batches before it.
  const int64_t relative = below - data_.base_offset;
  const auto fits = [&](const OffsetEntry& entry) { return entry.position <= limit && entry.relative_offset <= relative; };
  const Result<std::optional<OffsetEntry>> entry =
      co_await data_.offset_index.last_where(data_.files, data_.path(kOffsetIndexSuffix), fits);
  if (!entry || !*entry || (*entry)->position <= *begin) co_return std::nullopt;
  co_await prefetch_range(*file, *begin, (*entry)->position);
  WEIR_CO_TRY(const std::optional<record::BatchSpan> named, co_await verified_span(**entry));
  if (!named || !named->first_offset) co_return std::nullopt;  // a legacy message does not store its first offset
  co_return range_to((*entry)->position, *named->first_offset);
}

Task<Result<std::optional<record::BatchSpan>>> SegmentReader::span_at(int64_t position) {
  if (position < 0 || position >= data_.written_bytes) co_return std::nullopt;
  WEIR_CO_TRY(const auto file, co_await data_.log_file());
  std::byte bytes[record::kHeaderBytes];
  const MutableBytes head =
      MutableBytes(bytes).first(static_cast<size_t>(std::min<int64_t>(sizeof bytes, data_.written_bytes - position)));
  const Result<void> done = co_await read_fully(*file, static_cast<uint64_t>(position), head);
  if (!done && done.error().code() != ErrorCode::kCorruptMessage) co_return fail(done.error());
  const Result<std::optional<record::BatchSpan>> span = done ? record::peek_span(head) : std::nullopt;
  co_return span.value_or(std::nullopt);
}

Task<Result<std::optional<record::BatchSpan>>> SegmentReader::verified_span(OffsetEntry entry) {
  WEIR_CO_TRY(const std::optional<record::BatchSpan> span, co_await span_at(entry.position));
  // Kafka 3 followers write one entry for all batches of an append: the offset of the last and the position of the first.
  if (span && span->last_offset <= data_.base_offset + entry.relative_offset) co_return span;
  indexes_damaged_ = true;
  co_return std::nullopt;
}

Task<Result<int64_t>> SegmentReader::position_before(Offset offset) {
  if (indexes_damaged_) co_return int64_t{0};
  const int64_t relative = offset - data_.base_offset;
  const Result<std::optional<OffsetEntry>> entry = co_await data_.offset_index.last_where(
      data_.files, data_.path(kOffsetIndexSuffix), [relative](const OffsetEntry& e) { return e.relative_offset <= relative; });
  if (!entry && entry.error().code() != ErrorCode::kCorruptMessage) co_return fail(entry.error());
  if (!entry) {  // the index file was truncated
    indexes_damaged_ = true;
    co_return int64_t{0};
  }
  if (!*entry) co_return int64_t{0};
  if (!data_.offset_index.is_from_file(**entry)) co_return int64_t{(*entry)->position};
  WEIR_CO_TRY(const std::optional<record::BatchSpan> named, co_await verified_span(**entry));
  co_return named ? int64_t{(*entry)->position} : int64_t{0};
}

Task<Result<bool>> SegmentReader::verify(TimeEntry entry) {
  if (indexes_damaged_) co_return false;
  if (!data_.time_index.is_from_file(entry)) co_return true;
  const Offset named = data_.base_offset + entry.relative_offset;
  if (entry.relative_offset >= 0) {
    WEIR_CO_TRY(SegmentScan scan, co_await scan_from(named));
    for (;;) {
      const Result<std::optional<record::AnyBatch>> batch = co_await scan.next();
      if (!batch && batch.error().code() != ErrorCode::kCorruptMessage) co_return fail(batch.error());
      if (!batch || !*batch) break;
      if ((*batch)->last_offset() < named) continue;
      // Some Kafka leaders index the offset of the record with the timestamp, not the last offset of its batch.
      if ((*batch)->first_offset() <= named && (*batch)->max_timestamp() == entry.timestamp) co_return true;
      break;
    }
  }
  indexes_damaged_ = true;
  co_return false;
}

Task<Result<bool>> SegmentReader::verify_newest(TimeEntry newest) {
  WEIR_CO_TRY(const bool is_valid, co_await verify(newest));
  if (!is_valid) co_return false;
  WEIR_CO_TRY(SegmentScan scan, co_await scan_from(Offset(INT64_MAX)));
  for (;;) {
    WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, co_await scan.next());
    if (!batch) co_return true;
    if (batch->max_timestamp() <= newest.timestamp) continue;
    indexes_damaged_ = true;
    co_return false;
  }
}

Task<Result<TimestampOffset>> SegmentReader::find_largest_timestamp() {
  TimestampOffset largest;
  WEIR_CO_TRY(SegmentScan scan, co_await scan_from(kNoOffset, size_t{1} << 20));
  for (;;) {
    WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, co_await scan.next());
    if (!batch) co_return largest;
    if (batch->max_timestamp() > largest.timestamp) largest = {batch->max_timestamp(), batch->last_offset(), kNoLeaderEpoch};
  }
}

Task<Result<Offset>> SegmentReader::offset_before(TimestampMs target) {
  // All records up to the last time index entry before `target` are older than `target`.
  WEIR_CO_TRY(const std::optional<TimeEntry> older,
              co_await data_.time_index.last_where(data_.files, data_.path(kTimeIndexSuffix),
                                                   [target](const TimeEntry& entry) { return entry.timestamp < target; }));
  if (!older) co_return data_.base_offset;
  WEIR_CO_TRY(const bool is_valid, co_await verify(*older));
  co_return is_valid ? data_.base_offset + older->relative_offset : data_.base_offset;
}

}  // namespace weir::storage
