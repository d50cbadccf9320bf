#include "weir/storage/log_reader.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/record/batches.h"

namespace weir::storage {
namespace {

constexpr size_t kDecompressedBytesMax = 64 << 20;  // of one batch during a timestamp lookup

std::unexpected<Error> out_of_range(Offset from, const LogOffsets& offsets) {
  if (from >= offsets.start && from < offsets.local_start()) return fail(ErrorCode::kOffsetMovedToTieredStorage);
  return fail(ErrorCode::kOffsetOutOfRange, fmt::format("offset {} is out of range [{}, {}]", from, offsets.start, offsets.end));
}

// Merges slices that are adjacent in memory, as batches from one arena or request are.
void add_slice(ReadResult& result, const SharedBytes& bytes) {
  result.bytes += bytes.size();
  if (!result.slices.empty()) {
    SharedBytes& last = result.slices.back();
    if (last.block() == bytes.block() && last.data() + last.size() == bytes.data()) {
      last = SharedBytes(last.block(), ByteView(last.data(), last.size() + bytes.size()));
      return;
    }
  }
  result.slices.push_back(bytes);
}

}  // namespace

Result<std::optional<TimestampOffset>> first_record_at(const record::AnyBatch& batch, TimestampMs target, Offset from,
                                                       Offset below, codec::Codecs& codecs) {
  Bytes scratch;
  std::optional<TimestampOffset> found;
  const auto check = [&](const record::Record& record) {
    if (!found && record.timestamp >= target && record.offset >= from && record.offset < below)
      found = TimestampOffset{record.timestamp, record.offset, batch.leader_epoch()};
  };
  if (batch.v2() == nullptr) {
    WEIR_TRY(const std::vector<record::Record> legacy, record::read_records(batch, codecs, kDecompressedBytesMax, scratch));
    std::ranges::for_each(legacy, check);
    return found;
  }
  Result<record::Records> records = record::Records::open(*batch.v2(), codecs, kDecompressedBytesMax, scratch);
  // A consumer that starts at the beginning of the batch misses no record.
  if (!records && records.error().code() == ErrorCode::kOutputTooLarge)
    return TimestampOffset{batch.max_timestamp(), std::max(from, batch.first_offset()), batch.leader_epoch()};
  if (!records) return fail(records.error());
  while (!found) {
    WEIR_TRY(const std::optional<record::Record> record, records->next());
    if (!record) break;
    check(*record);
  }
  return found;
}

Result<std::optional<ReadResult>> LogReader::read_tail(Offset from, Offset below, size_t bytes_max, bool at_least_one_batch) {
  tail_.note_read();
  if (const std::optional<Error>& failure = context_.status.failure()) return fail(*failure);
  if (from < context_.offsets.local_start() || from > context_.offsets.end) return out_of_range(from, context_.offsets);
  ReadResult result;
  result.next_offset = from;
  below = std::min(below, context_.offsets.written);
  if (from >= below) return result;
  if (tail_.empty() || from < tail_.begin_offset()) return std::nullopt;
  bool is_gap = true;  // a truncation inside a gap leaves a gap at the end
  tail_.visit(from, [&](Offset, Offset last_offset, const SharedBytes& bytes) {
    is_gap = false;
    if (last_offset >= below) return false;
    const bool fits = result.bytes + bytes.size() <= bytes_max || (result.bytes == 0 && at_least_one_batch);
    if (!fits) return false;
    add_slice(result, bytes);
    result.next_offset = last_offset.next();
    return result.bytes < bytes_max;
  });
  if (is_gap) result.next_offset = below;
  return result;
}

// Waits for the operation that holds the maintenance lock.
Task<void> LogReader::wait_for_maintenance() {
  const Result<void> locked = co_await context_.maintenance.acquire(context_.executor());
  WEIR_ASSERT(locked.has_value());
  context_.maintenance.release();
}

// Repeats `lookup` until no truncation or segment replacement has overlapped it.
template <typename Lookup>
auto LogReader::retry_until_stable(Lookup lookup) -> decltype(lookup()) {
  for (;;) {
    const uint64_t generation = segments_.generation();
    auto found = co_await lookup();
    if (context_.status.has_failed() || (generation == segments_.generation() && !segments_.is_renaming())) co_return found;
    co_await wait_for_maintenance();
  }
}

Task<Result<ReadResult>> LogReader::read(Offset from, Offset below, size_t bytes_max, bool at_least_one_batch) {
  WEIR_CO_TRY(std::optional<ReadResult> cached, read_tail(from, below, bytes_max, at_least_one_batch));
  if (cached) co_return std::move(*cached);
  if (segments_.is_truncating()) {  // the files do not match the offsets yet
    co_await wait_for_maintenance();
    co_return co_await read(from, below, bytes_max, at_least_one_batch);
  }
  const uint64_t generation = segments_.generation();
  below = std::min(below, context_.offsets.written);
  Offset cursor = from;
  bool is_gap = true;  // no batch was found in [from, below)
  while (cursor < below) {
    const size_t index = segments_.index_of(cursor);
    const std::shared_ptr<Segment> segment = segments_[index];
    const std::optional<Offset> next =
        index + 1 < segments_.size() ? std::optional(segments_[index + 1]->base_offset()) : std::nullopt;
    Result<SegmentRead> found = co_await segment->reader().read(cursor, below, bytes_max, at_least_one_batch);
    repair_index_if_corrupt(segment);
    if (const std::optional<Error>& failure = context_.status.failure()) co_return fail(*failure);
    if (from < context_.offsets.local_start() || from > context_.offsets.end)
      co_return out_of_range(from, context_.offsets);  // deleted or truncated during the read
    if (generation != segments_.generation()) co_return co_await read(from, below, bytes_max, at_least_one_batch);
    if (!found && segments_.is_renaming()) {
      co_await wait_for_maintenance();
      co_return co_await read(from, below, bytes_max, at_least_one_batch);
    }
    if (!found) {
      if (segment->is_removed() || found.error().code() == ErrorCode::kNotFound) co_return out_of_range(from, context_.offsets);
      co_return fail(found.error());
    }
    if (found->result.bytes > 0) co_return std::move(found->result);
    // Compaction may have left a gap up to the next segment.
    is_gap = found->reached_end;
    if (!found->reached_end || !next) break;
    cursor = *next;
  }
  ReadResult empty;
  empty.next_offset = is_gap ? below : from;
  co_return empty;
}

std::optional<int64_t> LogReader::known_position(const Segment& segment, Offset from) const {
  const bool is_same_file = last_range_.generation == segments_.generation() && last_range_.segment == segment.base_offset();
  return is_same_file && last_range_.next_offset == from ? std::optional(last_range_.position) : std::nullopt;
}

Task<std::optional<LogRange>> LogReader::find_range(Offset from, Offset below, size_t bytes_max) {
  below = std::min(below, context_.offsets.written);
  if (context_.status.has_failed() || segments_.is_truncating() || from < context_.offsets.local_start() || from >= below ||
      bytes_max < context_.services.range_bytes_min)
    co_return std::nullopt;
  const uint64_t generation = segments_.generation();
  const size_t index = segments_.index_of(from);
  const std::shared_ptr<Segment> segment = segments_[index];
  const bool is_finished = segments_.is_behind_writer(*segment);
  const Offset segment_end = is_finished ? segments_[index + 1]->base_offset() : context_.offsets.written;
  below = std::min(below, segment_end);
  Result<std::optional<LogRange>> range = co_await segment->reader().find_range(
      from, below, segment_end, bytes_max, context_.services.range_bytes_min, known_position(*segment, from));
  repair_index_if_corrupt(segment);
  // Deletion, truncation, corruption or lack of file descriptors: the caller falls back to read(), which reports the cause.
  if (!range || context_.status.has_failed() || segment->is_removed() || generation != segments_.generation() ||
      from < context_.offsets.local_start())
    co_return std::nullopt;
  if (const std::optional<LogRange>& found = *range) {
    const auto end = static_cast<int64_t>(found->file.position + found->file.size);
    last_range_ = {generation, segment->base_offset(), found->next_offset, end};
  }
  co_return std::move(*range);
}

// Starts a background rebuild of the indexes of a finished segment if a read has found them corrupt.
void LogReader::repair_index_if_corrupt(const std::shared_ptr<Segment>& segment) {
  const LogStatus& status = context_.status;
  if (!segment->needs_repair() || !segments_.is_behind_writer(*segment) || status.is_closing() || status.has_failed()) return;
  segment->begin_repair();
  context_.logger().error("log {}: rebuilding the corrupt indexes of segment {}", context_.path(), segment->base_offset());
  tasks_.spawn(&LogReader::rebuild_index, this, segment);
}

Task<void> LogReader::rebuild_index(LogReader* self, std::shared_ptr<Segment> segment) {
  LogContext& context = self->context_;
  const Result<void> locked = co_await context.maintenance.acquire(context.executor());
  WEIR_ASSERT(locked.has_value());
  const runtime::HeldPermit lock(context.maintenance);
  if (context.status.has_failed() || context.status.is_closing() || segment->is_removed()) co_return;
  const bool is_finished = segment->is_sealed() && self->segments_.is_behind_writer(*segment);
  Result<void> done;
  if (is_finished) done = co_await segment->rebuild_indexes(context.options.index_interval_bytes);
  if (done && is_finished) done = co_await segment->write_indexes();
  segment->end_repair(!done && done.error().code() == ErrorCode::kCorruptMessage);
  if (!done) {
    context.logger().error("log {}: cannot rebuild the indexes of segment {}: {}", context.path(), segment->base_offset(),
                           done.error().describe());
    co_return;
  }
  self->flusher_.request_flush();
}

Task<Result<std::optional<TimestampOffset>>> LogReader::offset_for_timestamp(TimestampMs target, Offset below,
                                                                             codec::Codecs& codecs) {
  co_return co_await retry_until_stable([&] { return find_timestamp(target, below, codecs); });
}

Task<Result<std::optional<TimestampOffset>>> LogReader::find_timestamp(TimestampMs target, Offset below, codec::Codecs& codecs) {
  WEIR_CO_CHECK(context_.status.check_open());
  below = std::min(below, context_.offsets.written);
  const SegmentList::Segments segments = segments_.all();
  for (const auto& segment : segments) {
    if (segment->base_offset() >= below) break;
    WEIR_CO_TRY(const TimestampOffset largest, co_await segment->load_largest_timestamp());
    repair_index_if_corrupt(segment);
    if (largest.timestamp < target) continue;
    WEIR_CO_TRY(const Offset begin, co_await segment->reader().offset_before(target));
    WEIR_CO_TRY(SegmentScan scan, co_await segment->reader().scan_from(std::max(context_.offsets.local_start(), begin)));
    for (;;) {
      WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, co_await scan.next());
      if (!batch || batch->first_offset() >= below) break;
      if (batch->max_timestamp() < target || batch->last_offset() < context_.offsets.local_start()) continue;
      WEIR_CO_TRY(const std::optional<TimestampOffset> found,
                  first_record_at(*batch, target, context_.offsets.local_start(), below, codecs));
      if (found) co_return found;
    }
  }
  co_return std::nullopt;
}

Task<Result<std::optional<TimestampOffset>>> LogReader::max_timestamp(codec::Codecs& codecs, Deadline deadline) {
  co_return co_await retry_until_stable([&] { return find_max_timestamp(codecs, deadline); });
}

Task<Result<std::optional<TimestampOffset>>> LogReader::find_max_timestamp(codec::Codecs& codecs, Deadline deadline) {
  WEIR_CO_CHECK(context_.status.check_open());
  const SegmentList::Segments segments = segments_.all();
  std::shared_ptr<Segment> holder;
  TimestampOffset largest;
  for (const auto& segment : segments) {
    WEIR_CO_TRY(const TimestampOffset candidate, co_await segment->load_largest_timestamp());
    if (candidate.timestamp > largest.timestamp) {
      largest = candidate;
      holder = segment;
    }
  }
  if (holder == nullptr) co_return std::nullopt;
  WEIR_CO_CHECK(co_await writer_.wait_written(std::min(context_.offsets.end, largest.offset.next()), deadline));
  // The segment knows the last offset of the batch. The result is the first record in that batch with the timestamp.
  WEIR_CO_TRY(SegmentScan scan, co_await holder->reader().scan_from(largest.offset));
  for (;;) {
    WEIR_CO_TRY(const std::optional<record::AnyBatch> batch, co_await scan.next());
    if (!batch || batch->first_offset() > largest.offset) co_return std::nullopt;  // compacted or truncated meanwhile
    if (batch->last_offset() < largest.offset || batch->max_timestamp() < largest.timestamp) continue;
    WEIR_CO_TRY(const std::optional<TimestampOffset> found,
                first_record_at(*batch, largest.timestamp, Offset(0), Offset(INT64_MAX), codecs));
    if (found) co_return found;
  }
}

Task<Result<std::vector<AbortedTransaction>>> LogReader::aborted_transactions(Offset from, Offset below) {
  const auto lookup = [&] { return find_aborted(from, below); };
  Result<std::vector<AbortedTransaction>> found = co_await retry_until_stable(lookup);
  if (found || found.error().code() != ErrorCode::kNotFound) co_return found;
  co_await wait_for_maintenance();  // a truncation may have been in progress
  found = co_await retry_until_stable(lookup);
  if (found || found.error().code() != ErrorCode::kNotFound) co_return found;
  context_.status.on_io_error(found.error().within("a transaction index is missing; restart the node to rebuild it"));
  WEIR_CO_CHECK(context_.status.check_open());
  co_return found;
}

Task<Result<std::vector<AbortedTransaction>>> LogReader::find_aborted(Offset from, Offset below) {
  WEIR_CO_CHECK(context_.status.check_open());
  std::vector<AbortedTransaction> found;
  const SegmentList::Segments segments = segments_.all();
  for (size_t i = segments_.index_of(from); i < segments.size(); ++i) {
    const Result<std::vector<AbortedTransaction>> entries = co_await segments[i]->load_aborted();
    const bool is_expired = i + 1 < segments.size() && segments[i + 1]->base_offset() <= context_.offsets.local_start();
    if (!entries && is_expired && entries.error().code() == ErrorCode::kNotFound) continue;
    if (!entries) co_return fail(entries.error());
    bool complete = false;
    for (const AbortedTransaction& entry : *entries) {
      if (entry.last_offset >= from && entry.first_offset < below) found.push_back(entry);
      // No transaction that ended later can start below `below`.
      if (entry.last_stable_offset >= below) complete = true;
    }
    if (complete) break;
  }
  co_return found;
}

}  // namespace weir::storage
