#include "weir/storage/log_core.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/storage/log_load.h"
#include "weir/storage/segment_files.h"

namespace weir::storage {

Log::Core::Core(LogServices services, std::string path, const LogOptions& options)
    : context_(services, std::move(path), options, [this] { on_failed(); }),
      segments_(context_),
      snapshots_(context_, segments_),
      flusher_(context_, segments_, snapshots_, epochs_),
      writer_(context_, segments_, snapshots_, flusher_, tasks_),
      reader_(context_, segments_, writer_, flusher_, tasks_),
      remover_(context_, segments_, snapshots_, tasks_),
      tasks_(context_.executor()) {}

Log::Core::~Core() {
  // Without a clean shutdown a flush can still be suspended. Its frames must be destroyed before the state that they use.
  if (flusher_.is_syncing()) context_.services.directory.flushes().abort();
}

void Log::Core::start_empty() {
  WEIR_ASSERT(segments_.empty() && context_.offsets.end == Offset(0), context_.offsets.end);
  segments_.restart_at(context_.offsets.end);
  producers_.set_map_end(context_.offsets.end);
}

Task<Result<void>> Log::Core::load(LogRecovery recovery, std::optional<std::vector<runtime::DirEntry>> files) {
  const LogContents contents{segments_, epochs_, producers_, snapshots_};
  WEIR_CO_TRY(const LoadedLog loaded, co_await load_log(context_, contents, recovery, std::move(files)));
  LogOffsets& offsets = context_.offsets;
  if (offsets.end < offsets.start) WEIR_CO_CHECK(co_await resolve_end_below_start(recovery.clean));
  offsets.written = offsets.durable = offsets.end;
  segments_.set_writing(segments_.all().back());
  WEIR_CO_CHECK(co_await snapshots_.delete_stray());
  epochs_.truncate_from_end(offsets.end);
  forget_mirrored_producers();
  epochs_.truncate_from_start(offsets.start);
  if (recovery.high_watermark > offsets.end) {
    context_.logger().error("log {} ends at offset {}, below its last high watermark {}: the records in between are lost",
                            context_.path(), offsets.end, recovery.high_watermark);
  }
  noted_high_watermark = std::clamp(recovery.high_watermark, offsets.local_start(), offsets.end);
  for (size_t i = 0; i + 1 < segments_.size(); ++i) segments_[i]->mark_sealed();
  if (recovery.clean) co_return Result<void>();
  // Recovered data may never have been fsynced, and must be before it is reported as durable. A log that ends at its recovery
  // point is already durable, with its indexes and epochs, unless recovery changed its files.
  if (offsets.end != recovery.recovery_point || loaded.files_changed) WEIR_CO_CHECK(co_await flusher_.sync_files(offsets.end));
  for (const auto& segment : segments_.all()) {
    segment->on_synced(segment->written_bytes());
    segment->close_files();
  }
  co_return Result<void>();
}

Task<Result<void>> Log::Core::resolve_end_below_start(bool clean) {
  LogOffsets& offsets = context_.offsets;
  WEIR_ASSERT(offsets.end < offsets.start, offsets.end, offsets.start);
  if (clean && offsets.end > segments_.first_base_offset()) {
    // A cleanly closed log reached its start offset, so the checkpoint is wrong. That is no reason to drop records.
    context_.logger().error("log {} ends at offset {}, below its checkpointed start offset {}; using start offset {}",
                            context_.path(), offsets.end, offsets.start, segments_.first_base_offset());
    offsets.start = segments_.first_base_offset();
    co_return Result<void>();
  }
  // All records are below the start offset: a snapshot replaced them, or the checkpoint is ahead of a truncated file.
  context_.logger().warning("log {} ends at offset {}, below its start offset {}; restarting the log at the start offset",
                            context_.path(), offsets.end, offsets.start);
  co_return co_await do_truncate_fully(offsets.start);
}

void Log::Core::on_failed() {
  const std::optional<Error>& failure = context_.status.failure();
  WEIR_ASSERT(failure.has_value());
  writer_.discard_queue();
  reader_.clear_cache();
  writer_.wake_written_waiters();
  flusher_.wake_waiters();
  writer_.wake_state_waiters();
  if (context_.observer != nullptr) context_.observer->on_failed(*failure);
}

Task<Result<void>> Log::Core::flush() {
  WEIR_CO_CHECK(co_await writer_.wait_written(context_.offsets.end, Deadline::never()));
  co_await flusher_.sync_dirty();
  co_return context_.status.check_open();
}

void Log::Core::begin_close() {
  context_.status.begin_close();
  flusher_.cancel_timer();
  context_.stop.request_stop();
}

Task<Result<void>> Log::Core::close() {
  WEIR_ASSERT(!context_.status.is_closing());
  begin_close();
  co_await writer_.wait_idle();
  const Result<void> joined = co_await tasks_.join();
  WEIR_ASSERT(joined.has_value());
  if (!context_.status.has_failed()) co_await flusher_.sync_dirty();
  Result<void> done;
  {
    const Result<void> locked = co_await context_.maintenance.acquire(context_.executor());
    WEIR_ASSERT(locked.has_value());
    const runtime::HeldPermit lock(context_.maintenance);
    if (const std::optional<Error>& failure = context_.status.failure()) {
      done = fail(*failure);
    } else {
      done = co_await write_final_state();
    }
    release_resources();
  }
  co_await flusher_.wait_idle();
  co_return done;
}

// Leaves what a start after a clean shutdown relies on: durable files, a snapshot at the end offset and exactly sized indexes.
Task<Result<void>> Log::Core::write_final_state() {
  LogStatus& status = context_.status;
  WEIR_ASSERT(status.is_closing() && !status.has_failed());
  Result<void> done;
  const Offset end = context_.offsets.end;
  // A snapshot from before a promotion has the source's producers, which Apache Kafka would not forget.
  const bool replaces = context_.options.promotion_epoch != kNoLeaderEpoch;
  const bool snapshot_due = end > Offset(0) && !snapshots_.covers(replaces ? end.next() : end);
  const Bytes snapshot = snapshot_due ? producers_.snapshot() : Bytes();
  if (snapshot_due) done = co_await snapshots_.write(end, snapshot);
  for (size_t i = 0; done && i < segments_.size(); ++i) {
    Segment& segment = *segments_[i];
    if (segment.indexes_synced()) continue;
    if (!segment.is_sealed()) segment.seal();
    if (segment.size_bytes() == 0) {
      const auto file = co_await segment.log_file(runtime::OpenMode::kCreate);
      if (!file) done = fail(file.error());
    }
    if (done) done = co_await segment.write_indexes();
    if (done) done = co_await segment.sync_indexes();
    context_.files.mark_changed();
  }
  if (done) done = co_await flusher_.sync_files(context_.offsets.written);
  if (!done && !status.has_failed()) {
    if (is_passing(done.error())) {
      // A full disk prevents a clean shutdown, so the next start recovers the log. The disk itself is healthy.
      status.fail_with(Error(ErrorCode::kKafkaStorageError, done.error().describe()));
    } else {
      status.on_io_error(done.error());
    }
  }
  // The next start would trust a corrupt index. Without the file, it recovers the segment.
  for (size_t i = 0; done && i < segments_.size(); ++i) {
    if (segments_[i]->indexes_damaged()) done = co_await context_.files.disk().remove(segments_[i]->path(kOffsetIndexSuffix));
  }
  // Moves the recovery point to the end offset.
  for (size_t i = 0; done && i < segments_.size(); ++i) segments_[i]->mark_indexes_synced();
  co_return done;
}

// After this, no work starts on its own.
void Log::Core::release_resources() {
  flusher_.unschedule();
  writer_.unschedule();
  reader_.clear_cache();
  for (const auto& segment : segments_.all()) segment->close_files();
  context_.observer = nullptr;
}

Task<void> Log::Core::abandon() {
  begin_close();
  context_.observer = nullptr;
  writer_.discard_queue();
  writer_.wake_state_waiters();
  co_await writer_.wait_idle();
  const Result<void> joined = co_await tasks_.join();
  WEIR_ASSERT(joined.has_value());
  // Another log may get this name. If the directory is offline, none will.
  (void)co_await flusher_.leave_journal();
  {
    const Result<void> locked = co_await context_.maintenance.acquire(context_.executor());
    WEIR_ASSERT(locked.has_value());
    const runtime::HeldPermit lock(context_.maintenance);
    release_resources();
    context_.status.fail_with(context_.status.closed_error());
  }
  co_await flusher_.wait_idle();
}

}  // namespace weir::storage
