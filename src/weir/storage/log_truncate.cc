// Truncating the end of a log, or all of it.
#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/storage/log_core.h"

namespace weir::storage {

// The recovery point on disk must not cover offsets that are about to be rewritten.
Task<Result<void>> Log::Core::checkpoint_recovery_point() {
  RecoveryPointWriter* const checkpoints = context_.services.directory.recovery_points;
  if (checkpoints == nullptr) co_return Result<void>();
  co_return co_await checkpoints->write_recovery_points();
}

Task<Result<void>> Log::Core::truncate_to(Offset offset) {
  WEIR_CO_CHECK(context_.status.check_open());
  WEIR_CO_CHECK(co_await context_.maintenance.acquire(context_.executor()));
  const runtime::HeldPermit lock(context_.maintenance);
  WEIR_CO_CHECK(co_await writer_.wait_idle_unless_stalled());
  const LogOffsets& offsets = context_.offsets;
  WEIR_ASSERT(offsets.written == offsets.end && writer_.queue().empty(), offsets.written, offsets.end);
  if (offset >= offsets.end) {
    // No record is removed, but an epoch that started here without records must be: the leader does not know it (KAFKA-10706).
    epochs_.truncate_from_end(offsets.end);
    co_return Result<void>();
  }
  const SegmentList::Truncation truncation(segments_);
  WEIR_CO_CHECK(co_await flusher_.leave_journal());
  const Result<void> done = co_await do_truncate_to(offset);
  if (!done) context_.status.on_io_error(done.error());
  co_return done;
}

Task<Result<void>> Log::Core::do_truncate_to(Offset offset) {
  WEIR_ASSERT(segments_.is_truncating() && offset < context_.offsets.end, offset, context_.offsets.end);
  // The log start offset must not advance, so the tiered records are forgotten too. The leader refers to them again.
  if (offset < std::max(segments_.first_base_offset(), context_.offsets.tiered))
    co_return co_await do_truncate_fully(std::min(offset, context_.offsets.start));
  const size_t index = segments_.index_of(offset);
  const std::shared_ptr<Segment> segment = segments_[index];
  WEIR_CO_TRY(TruncationPoint point, co_await segment->find_truncation_point(offset));
  const Offset new_end = point.end;
  LogOffsets& offsets = context_.offsets;
  offsets.durable = std::min(offsets.durable, new_end);
  offsets.end = offsets.written = new_end;
  reader_.truncate_cache(new_end);
  offsets.start = std::min(offsets.start, new_end);  // the start can be inside the first removed batch
  cleaned_end = std::min(cleaned_end, new_end);
  WEIR_CO_CHECK(co_await checkpoint_recovery_point());

  WEIR_CO_CHECK(co_await segments_.delete_from(index + 1));
  WEIR_CO_CHECK(co_await segment->truncate(std::move(point)));
  context_.files.mark_changed();
  segments_.set_writing(segment);

  epochs_.truncate_from_end(new_end);
  WEIR_CO_CHECK(co_await snapshots_.delete_above(new_end));
  WEIR_CO_CHECK(co_await snapshots_.restore(producers_, new_end));
  forget_mirrored_producers();
  co_return co_await flusher_.sync_files(new_end);
}

Task<Result<void>> Log::Core::truncate_fully_and_start_at(Offset offset, const TieredHistory* history) {
  WEIR_CO_CHECK(context_.status.check_open());
  WEIR_CO_CHECK(co_await context_.maintenance.acquire(context_.executor()));
  const runtime::HeldPermit lock(context_.maintenance);
  WEIR_CO_CHECK(co_await writer_.wait_idle_unless_stalled());
  const SegmentList::Truncation truncation(segments_);
  WEIR_CO_CHECK(co_await flusher_.leave_journal());
  const Result<void> done = co_await do_truncate_fully(offset, history);
  if (!done) context_.status.on_io_error(done.error());
  co_return done;
}

// These files take effect with the first segment: without one, loading the log discards them.
Task<Result<void>> Log::Core::save_history(const TieredHistory& history) {
  WEIR_CO_CHECK(co_await snapshots_.write(history.end, history.producers));
  WEIR_CO_CHECK(co_await snapshots_.sync());
  WEIR_CO_CHECK(co_await epochs_.save(context_.files));
  co_return co_await context_.tier_file.save(context_.files, {history.start, history.end});
}

Task<Result<void>> Log::Core::do_truncate_fully(Offset offset, const TieredHistory* history) {
  WEIR_ASSERT(writer_.queue().empty());
  LogOffsets& offsets = context_.offsets;
  reader_.clear_cache();
  // Nothing counts as durable until the old files are deleted.
  offsets.durable = std::min(offset, segments_.first_base_offset());
  cleaned_end = kNoOffset;
  WEIR_CO_CHECK(co_await checkpoint_recovery_point());
  // The in-memory state changes in one step, so other tasks see either the old log or the new one.
  SegmentList::Segments removed = segments_.restart_at(offset);
  offsets.start = offsets.end = offsets.written = offset;
  epochs_.restart_at(offset);
  producers_.clear();
  producers_.set_map_end(offset);
  offsets.tiered = history != nullptr ? offset : Offset(0);
  if (history != nullptr) {
    offsets.start = history->start;
    for (const auto& [epoch, start] : history->epochs.entries()) epochs_.assign(epoch, start);
    epochs_.truncate_from_end(offset);
    epochs_.truncate_from_start(offsets.start);
    WEIR_CO_CHECK(producers_.load(history->producers, offset));
    forget_mirrored_producers();
  }
  WEIR_CO_CHECK(co_await segments_.delete_files(std::move(removed)));
  WEIR_CO_CHECK(co_await snapshots_.delete_above(kNoOffset));
  if (history != nullptr) {
    WEIR_CO_CHECK(co_await save_history(*history));
  } else {
    WEIR_CO_CHECK(co_await context_.tier_file.remove(context_.files));
  }
  offsets.durable = offset;
  // The name of the empty file records where the log starts.
  WEIR_CO_TRY(const auto file, co_await segments_.writing()->log_file(runtime::OpenMode::kCreate));
  WEIR_CO_CHECK(co_await file->sync_data());
  context_.files.mark_changed();
  co_return co_await flusher_.sync_files(offset);
}

}  // namespace weir::storage
