#include "weir/storage/clean/cleaning_pass.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/record/batches.h"
#include "weir/runtime/cached_file.h"

namespace weir::storage {
namespace {

// Passes the whole batches at the start of `bytes` to `take` until it returns false. Returns the bytes consumed.
template <typename Take>
Result<size_t> take_batches(ByteView bytes, Take take) {
  record::Batches batches(bytes);
  for (;;) {
    WEIR_TRY(const std::optional<record::AnyBatch> batch, batches.next());
    if (!batch) return batches.position();
    WEIR_TRY(const bool goes_on, take(*batch));
    if (!goes_on) return batches.position();
  }
}

// Evicts a segment that will not be read soon from the page cache.
Task<void> leave_cache(runtime::Environment& environment, std::shared_ptr<runtime::File> file) {
  auto* const cached = dynamic_cast<runtime::CachedFile*>(file.get());
  if (cached == nullptr) co_return;
  const auto leave = [cached] { return cached->leave_cache(), true; };
  (void)co_await environment.offload.run(environment.executor, leave);
}

// Validates base offsets, which the CRC does not cover.
class RisingOffsets {
 public:
  RisingOffsets(Offset from, Offset below) : next_(from), below_(below) {}
  Result<void> take(const record::AnyBatch& batch) {
    if (batch.first_offset() < next_ || batch.next_offset() > below_) {
      return fail(ErrorCode::kCorruptMessage, fmt::format("batch with offsets {} to {} is outside the expected range {} to {}",
                                                          batch.first_offset(), batch.last_offset(), next_, below_.prev()));
    }
    next_ = batch.next_offset();
    return {};
  }

 private:
  Offset next_;
  Offset below_;
};

}  // namespace

std::vector<SegmentToClean> sealed_segment_info(const CleanableLog& log) {
  const std::vector<std::shared_ptr<Segment>> segments = log.sealed();
  std::vector<SegmentToClean> infos;
  infos.reserve(segments.size());
  for (size_t i = 0; i < segments.size(); ++i) {
    const Segment& segment = *segments[i];
    infos.push_back({.base_offset = segment.base_offset(),
                     .next_offset = i + 1 < segments.size() ? segments[i + 1]->base_offset() : log.sealed_end(),
                     .bytes = segment.written_bytes(),
                     .index_entries = segment.index_entries(),
                     .first_timestamp = segment.first_timestamp().value_or(kNoTimestamp),
                     .largest_timestamp = segment.largest_timestamp().value_or(INT64_MAX)});
  }
  return infos;
}

Task<void> CleaningPass::run(CleanableLog log) {
  result = co_await clean(log);
  buffer_ = Bytes();
  out_ = Bytes();
}

Task<Result<void>> CleaningPass::throttle_and_check(CleanableLog& log, size_t bytes) {
  const auto is_cancelled = [&] {
    return log.stop().stop_requested() || stop_.stop_requested() || log.generation() != generation_;
  };
  if (is_cancelled()) co_return fail(ErrorCode::kCancelled);
  WEIR_CO_CHECK(co_await throttle_->maybe_throttle(log.services().environment.executor, bytes, log.stop()));
  if (is_cancelled()) co_return fail(ErrorCode::kCancelled);
  co_return Result<void>();
}

Task<Result<void>> CleaningPass::clean(CleanableLog& log) {
  runtime::Environment& environment = log.services().environment;
  const TimestampMs now = environment.clock.wall_ms();
  generation_ = log.generation();
  const Segments segments = log.sealed();
  const std::vector<SegmentToClean> infos = sealed_segment_info(log);
  const Offset dirty = log.dirty();
  const Offset target_end = cleanable_end(infos, dirty, log.stable_end(), options_.rules, now);
  if (target_end <= dirty) co_return Result<void>();
  target_end_ = target_end;

  buffer_.resize(options_.buffer_bytes);
  ProducerLastBatches producers = log.producers();
  WEIR_CO_TRY(const std::vector<AbortedTransaction> aborted, co_await log.aborted(target_end));
  const size_t slots = options_.key_bytes_max / KeyTable::kSlotBytes;
  const double room = static_cast<double>(slots) * options_.key_load;
  const size_t keys_max = std::max<size_t>(1, std::min(static_cast<size_t>(room), static_cast<size_t>(target_end - dirty)));
  const HashSecret secret{environment.random.word(), environment.random.word()};
  const auto make_table = [&] { return KeyTable(secret, dirty, keys_max, options_.key_load); };  // zeroes megabytes
  KeyTable keys = co_await environment.offload.run(environment.executor, make_table);
  KeyScan scan(dirty, keys, TransactionTracker(aborted), producers, codecs_);
  scan.planted_aborted_key_wins = options_.planted_aborted_key_wins;
  WEIR_CO_CHECK(co_await scan_keys(log, segments, target_end, scan));
  const Offset end = is_partial ? scan.end() : target_end;
  counts.key_table_used = static_cast<double>(keys.size()) / room;
  WEIR_ASSERT(end > dirty && end <= target_end, end, dirty, target_end);

  const FilterRules rules{.end = end,
                          .now = now,
                          .delete_retention_ms = options_.rules.delete_retention_ms,
                          .replicas_in_sync = options_.replicas_in_sync,
                          .cleaned_end = dirty,
                          .planted_marker_before_data = options_.planted_marker_before_data};
  RecordFilter filter(rules, keys, producers, TransactionTracker(aborted), codecs_);
  const auto count = std::ranges::count_if(infos, [&](const SegmentToClean& one) { return one.base_offset < end; });
  for (ptrdiff_t at = 0; at < count;) {
    const std::span<const SegmentToClean> rest(infos.begin() + at, infos.begin() + count);
    WEIR_CO_TRY(const size_t done,
                co_await clean_group(log, Segments(segments.begin() + at, segments.begin() + count), rest, filter));
    at += static_cast<ptrdiff_t>(done);
  }
  counts.records = filter.counts();
  log.set_cleaned_end(end);
  co_return Result<void>();
}

Task<Result<void>> CleaningPass::scan_keys(CleanableLog& log, const Segments& segments, Offset target_end, KeyScan& scan) {
  for (size_t i = 0; i < segments.size() && segments[i]->base_offset() < target_end; ++i) {
    const bool is_clean = i + 1 < segments.size() && segments[i + 1]->base_offset() <= scan.end();
    if (is_clean) continue;
    WEIR_CO_TRY(const bool has_room, co_await scan_segment(log, *segments[i], scan));
    if (has_room) continue;
    is_partial = true;
    co_return Result<void>();
  }
  co_return Result<void>();
}

Task<Result<bool>> CleaningPass::scan_segment(CleanableLog& log, Segment& segment, KeyScan& scan) {
  runtime::Environment& environment = log.services().environment;
  WEIR_CO_TRY(std::shared_ptr<runtime::File> file, co_await segment.log_file());
  ChunkReader reader(std::move(file), segment.written_bytes(), buffer_);
  RisingOffsets offsets(segment.base_offset(), target_end_);
  bool has_room = true;
  while (has_room) {
    WEIR_CO_TRY(const ByteView bytes, co_await reader.read());
    if (bytes.empty()) break;
    const auto add = [&](const record::AnyBatch& batch) -> Result<bool> {
      WEIR_CHECK(offsets.take(batch));
      WEIR_TRY(has_room, scan.add(batch));
      return has_room;
    };
    WEIR_CO_TRY(const size_t taken,
                co_await environment.offload.run(environment.executor, [&] { return take_batches(bytes, add); }));
    reader.consume(taken);
    const size_t count = reader.take_bytes_read();
    counts.bytes_read += static_cast<int64_t>(count);
    WEIR_CO_CHECK(co_await throttle_and_check(log, count));
  }
  co_return has_room;
}

// Merges as many segments from the start of `rest` as fit in one after cleaning. Returns how many it processed.
Task<Result<size_t>> CleaningPass::clean_group(CleanableLog& log, Segments rest, std::span<const SegmentToClean> infos,
                                               RecordFilter& filter) {
  const auto is_empty = [](const SegmentToClean& segment) { return segment.bytes == 0; };
  if (std::ranges::all_of(infos, is_empty)) co_return infos.size();  // nothing to gain
  const SegmentLimits room{.bytes = log.options().segment_bytes,
                           .index_entries = static_cast<size_t>(log.options().segment_index_bytes) / TimeEntry::kBytes};
  WEIR_CO_TRY(const std::shared_ptr<Segment> cleaned, co_await log.begin_segment(rest.front()->base_offset()));
  Result<void> done;
  int64_t bytes_before = 0;
  size_t at = 0;
  size_t end = 0;  // the number of segments to replace; trailing empty ones are excluded
  for (; done && at < infos.size(); ++at) {
    const SegmentToClean copied{
        .base_offset = cleaned->base_offset(), .bytes = cleaned->written_bytes(), .index_entries = cleaned->index_entries()};
    if (at > 0 && !fits_in_group(copied, infos[at], room)) break;
    if (is_empty(infos[at])) continue;
    done = co_await copy(log, *rest[at], filter, *cleaned);
    bytes_before += infos[at].bytes;
    end = at + 1;
  }
  if (const std::optional<RetainedBatch> last = filter.end_file(out_)) retained_.push_back(*last);
  if (done) done = co_await write(log, filter, *cleaned);
  if (done && end > 0) done = co_await finish(log.services().environment, *cleaned);
  if (!done || end == 0) {
    co_await log.discard(cleaned->base_offset());
    WEIR_CO_CHECK(done);
    co_return at;
  }
  rest.resize(end);
  WEIR_CO_TRY(generation_, co_await log.replace_segments(std::move(rest), cleaned, generation_));
  counts.bytes_before += bytes_before;
  counts.bytes_after += cleaned->written_bytes();
  co_return at;
}

Task<Result<void>> CleaningPass::copy(CleanableLog& log, Segment& from, RecordFilter& filter, Segment& to) {
  runtime::Environment& environment = log.services().environment;
  WEIR_CO_TRY(std::shared_ptr<runtime::File> file, co_await from.log_file());
  ChunkReader reader(file, from.written_bytes(), buffer_);
  RisingOffsets offsets(from.base_offset(), target_end_);
  for (;;) {
    WEIR_CO_TRY(const ByteView bytes, co_await reader.read());
    if (bytes.empty()) break;
    const auto add = [&](const record::AnyBatch& batch) -> Result<bool> {
      WEIR_CHECK(offsets.take(batch));
      WEIR_TRY(const std::optional<RetainedBatch> retained, filter.add(batch, out_));
      if (retained) retained_.push_back(*retained);
      return true;
    };
    WEIR_CO_TRY(const size_t taken,
                co_await environment.offload.run(environment.executor, [&] { return take_batches(bytes, add); }));
    reader.consume(taken);
    const size_t count = reader.take_bytes_read() + out_.size();
    counts.bytes_read += static_cast<int64_t>(count - out_.size());
    WEIR_CO_CHECK(co_await write(log, filter, to));
    WEIR_CO_CHECK(co_await throttle_and_check(log, count));
  }
  co_await leave_cache(environment, std::move(file));
  co_return Result<void>();
}

Task<Result<void>> CleaningPass::write(CleanableLog& log, RecordFilter& filter, Segment& to) {
  if (to.size_bytes() + static_cast<int64_t>(out_.size()) > INT32_MAX) {
    co_return fail(ErrorCode::kRecordListTooLarge, fmt::format("segment {} would be larger than 2 GiB", to.base_offset()));
  }
  for (const AbortedTransaction& aborted : filter.take_aborted()) to.add_aborted(aborted);
  if (out_.empty()) co_return Result<void>();
  WEIR_CO_TRY(const auto file, co_await to.log_file());
  const ByteView part(out_);
  WEIR_CO_CHECK(co_await file->write_at(static_cast<uint64_t>(to.written_bytes()), {&part, 1}));
  for (const RetainedBatch& batch : retained_)
    to.on_append(batch.last_offset, batch.max_timestamp, batch.bytes, log.options().index_interval_bytes);
  to.on_written(out_.size());
  counts.bytes_written += static_cast<int64_t>(out_.size());
  out_.clear();
  retained_.clear();
  if (to.must_spill()) WEIR_CO_CHECK(co_await to.write_indexes());
  co_return Result<void>();
}

Task<Result<void>> CleaningPass::finish(runtime::Environment& environment, Segment& cleaned) {
  cleaned.seal();
  WEIR_CO_CHECK(co_await cleaned.write_indexes());
  if (!options_.planted_swap_before_sync) {
    WEIR_CO_TRY(const auto file, co_await cleaned.log_file());
    WEIR_CO_CHECK(co_await file->sync_data());
    WEIR_CO_CHECK(co_await cleaned.sync_indexes());
    co_await leave_cache(environment, file);
  }
  cleaned.on_synced(cleaned.written_bytes());
  cleaned.mark_indexes_synced();
  co_return Result<void>();
}

}  // namespace weir::storage
