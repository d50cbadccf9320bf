#include "weir/storage/segment_remover.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"

namespace weir::storage {

size_t SegmentRemover::removable_count() const {
  size_t count = 0;
  while (count + 1 < segments_.size() && segments_[count + 1]->base_offset() <= context_.offsets.local_start()) ++count;
  return std::min(count, segments_.count_behind_writer());  // a later retention check removes the rest
}

void SegmentRemover::start() {
  if (running_ || context_.status.is_closing() || removable_count() == 0) return;
  running_ = true;
  tasks_.spawn(&SegmentRemover::run, this);
}

Task<void> SegmentRemover::run(SegmentRemover* self) {
  WEIR_ASSERT(self->running_);
  LogContext& context = self->context_;
  for (;;) {
    const Result<void> locked = co_await context.maintenance.acquire(context.executor());
    WEIR_ASSERT(locked.has_value());
    const runtime::HeldPermit lock(context.maintenance);
    // A closing log leaves the segments to the next run.
    if (context.status.is_closing() || context.status.has_failed() || self->removable_count() == 0) break;
    const Result<void> removed = co_await self->remove_first();
    if (removed) continue;
    if (removed.error().code() == ErrorCode::kUnavailable) {
      // Out of file descriptors: the segments stay until the log start offset advances or retention runs again.
      context.logger().warning("log {}: {}", context.path(), removed.error().describe());
    } else {
      context.status.on_io_error(removed.error());
    }
    break;
  }
  self->running_ = false;
}

// May be retried after a transient error.
Task<Result<void>> SegmentRemover::remove_first() {
  WEIR_ASSERT(removable_count() > 0, context_.offsets.start);
  const std::shared_ptr<Segment> segment = segments_[0];
  // Snapshots must be durable first, because they become the only record of the producers. So must the names of the remaining
  // segments, so that a crash leaves neither a hole nor a directory that does not record the log's position.
  WEIR_CO_CHECK(co_await snapshots_.sync());
  WEIR_CO_CHECK(co_await context_.files.sync_changes());
  if (context_.tier_file.exists()) {
    // A full disk must not prevent the deletion. The checkpoint has the log start offset too.
    const Result<void> saved =
        co_await context_.tier_file.save(context_.files, {context_.offsets.start, segments_[1]->base_offset()});
    if (!saved && !is_passing(saved.error())) co_return saved;
  }
  if (!segment->is_removed()) WEIR_CO_CHECK(co_await segment->mark_deleted());
  WEIR_CO_CHECK(co_await context_.files.disk().sync_directory(context_.path()));
  segments_.pop_front(*segment);
  unlink_later(segment);
  co_return co_await snapshots_.delete_below_first_segment();
}

void SegmentRemover::unlink_later(std::shared_ptr<Segment> segment) {
  tasks_.spawn(&SegmentRemover::unlink_after_delay, this, std::move(segment));
}

int64_t SegmentRemover::expedite() {
  expedited_below_ = context_.offsets.local_start();
  delayed_.notify_all();
  int64_t bytes = unlinking_bytes_;
  for (size_t i = running_ ? removable_count() : 0; i > 0; --i) bytes += segments_[i - 1]->size_bytes();
  return bytes;
}

Task<void> SegmentRemover::unlink_after_delay(SegmentRemover* self, std::shared_ptr<Segment> segment) {
  LogContext* const context = &self->context_;
  runtime::Executor& executor = context->executor();
  const int64_t bytes = segment->size_bytes();
  self->unlinking_bytes_ += bytes;
  if (segment->base_offset() >= self->expedited_below_) {
    const Deadline due = Deadline::at(executor.now() + duration_of_ms(context->options.file_delete_delay_ms));
    (void)co_await self->delayed_.wait(executor, due, context->stop.token());
  }
  if (context->stop.stop_requested()) co_return;  // the log is closing; the next load deletes .deleted files
  runtime::Semaphore& deletions = context->services.directory.deletions();
  if (!co_await deletions.acquire(executor, 1, Deadline::never(), context->stop.token())) co_return;
  const runtime::HeldPermit permit(deletions);
  const Result<void> removed = co_await segment->remove_files();
  self->unlinking_bytes_ -= bytes;
  if (!removed) context->logger().warning("log {}: {}", context->path(), removed.error().describe());
}

}  // namespace weir::storage
