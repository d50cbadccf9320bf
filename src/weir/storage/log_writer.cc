#include "weir/storage/log_writer.h"

#include <fmt/format.h>

namespace weir::storage {
namespace {

constexpr size_t kPartsPerWrite = 1024;             // IOV_MAX
constexpr size_t kBytesPerWrite = size_t{8} << 20;  // so that readers and flushes see progress
constexpr Duration kSpaceRetry = 1s;

// A failed fsync takes the directory offline even if the cause is a full disk: the state of the data on disk is unknown.
Result<void> fatal_if_failed(Result<void> synced) {
  if (synced || synced.error().code() != ErrorCode::kNoSpace) return synced;
  return fail(ErrorCode::kDiskError, synced.error().describe());
}

}  // namespace

Error LogWriter::stalled_error() const {
  return {ErrorCode::kKafkaStorageError, fmt::format("log {} is waiting for disk space", context_.path())};
}

Task<void> LogWriter::write_roll(std::unique_ptr<Bytes> snapshot) {
  const Offset base = context_.offsets.end;
  WEIR_ASSERT(segments_.active().base_offset() == base, segments_.active().base_offset(), base);
  queue_.push_back({.bytes = {}, .base_offset = base, .next_offset = base, .roll_snapshot = std::move(snapshot)});
  context_.executor().at_turn_end(*this);
  const LogStatus& status = context_.status;
  while (!status.has_failed() && !status.is_closing() && !stalled_ && segments_.writing()->base_offset() < base) {
    const Result<void> woken = co_await state_waiters_.wait(context_.executor());
    WEIR_ASSERT(woken.has_value());
  }
}

Task<Result<void>> LogWriter::wait_written(Offset offset, Deadline deadline) {
  while (context_.offsets.written < offset) {
    if (const std::optional<Error>& failure = context_.status.failure()) co_return fail(*failure);
    const Result<void> woken = co_await written_waiters_.wait(context_.executor(), deadline);
    if (!woken && context_.offsets.written < offset) co_return woken;
  }
  co_return Result<void>();
}

Task<void> LogWriter::wait_idle() {
  while (is_busy()) {
    const Result<void> woken = co_await state_waiters_.wait(context_.executor());
    WEIR_ASSERT(woken.has_value());
  }
}

Task<Result<void>> LogWriter::wait_idle_unless_stalled() {
  while (!stalled_ && is_busy()) {
    const Result<void> woken = co_await state_waiters_.wait(context_.executor());
    WEIR_ASSERT(woken.has_value());
  }
  if (stalled_) co_return fail(stalled_error());
  co_return context_.status.check_open();
}

Task<void> LogWriter::pause() {
  WEIR_ASSERT(!paused_);
  paused_ = true;
  while (running_ && !stalled_) {
    const Result<void> woken = co_await state_waiters_.wait(context_.executor());
    WEIR_ASSERT(woken.has_value());
  }
}

void LogWriter::resume() {
  WEIR_ASSERT(paused_);
  paused_ = false;
  state_waiters_.notify_all();
  if (!queue_.empty() && !running_) context_.executor().at_turn_end(*this);
}

void LogWriter::on_turn_end() {
  if (running_ || paused_ || queue_.empty()) return;
  running_ = true;
  tasks_.spawn(&LogWriter::run, this);
}

Task<void> LogWriter::run(LogWriter* self) {
  WEIR_ASSERT(self->running_ && self->in_flight_.empty(), self->in_flight_.size());
  LogStatus& status = self->context_.status;
  while (!self->queue_.empty() && !status.has_failed() && !self->paused_) {
    std::swap(self->queue_, self->in_flight_);
    self->in_flight_done_ = 0;
    Result<void> written = co_await self->write_in_flight();
    while (!written && is_passing(written.error()) && !status.has_failed()) {
      written = co_await self->wait_for_space(written.error());
      if (written && !status.has_failed()) written = co_await self->write_in_flight();
    }
    self->in_flight_.clear();
    if (!written) status.on_io_error(written.error());
  }
  if (self->stalled_) self->end_stall();
  self->running_ = false;
  self->state_waiters_.notify_all();
}

// Truncates the partial write, so that the file matches the segment again, then sleeps, even if the truncation must be retried.
// Errors: that of the truncation; kKafkaStorageError (the log is closing).
Task<Result<void>> LogWriter::wait_for_space(Error cause) {
  if (!stalled_) {
    stalled_ = true;
    context_.services.directory.note_stalled(cause);
    state_waiters_.notify_all();
  }
  const std::shared_ptr<Segment> segment = segments_.writing();
  Result<void> truncated;
  if (const std::shared_ptr<runtime::File> file = segment->open_log_file()) {
    truncated = co_await file->truncate(static_cast<uint64_t>(segment->written_bytes()));
  }
  if (!truncated && !is_passing(truncated.error())) co_return truncated;
  runtime::Executor& executor = context_.executor();
  const Result<void> slept = co_await runtime::sleep_until(executor, executor.now() + kSpaceRetry, context_.stop.token());
  if (slept) co_return truncated;
  context_.status.fail_with(Error(ErrorCode::kKafkaStorageError, fmt::format("log {} was closed while waiting for disk space: {}",
                                                                             context_.path(), cause.describe())));
  co_return fail(*context_.status.failure());
}

void LogWriter::end_stall() {
  WEIR_ASSERT(stalled_ && running_);
  stalled_ = false;
  context_.services.directory.note_going_on();
}

// Issues one write for each run of batches that belongs in one file. After a transient error, a second call continues at
// in_flight_done_.
Task<Result<void>> LogWriter::write_in_flight() {
  size_t& at = in_flight_done_;
  while (at < in_flight_.size()) {
    if (in_flight_[at].roll_snapshot != nullptr) WEIR_CO_CHECK(co_await switch_segment(in_flight_[at]));
    const std::shared_ptr<Segment> segment = segments_.writing();
    std::shared_ptr<runtime::File> file = segment->open_log_file();
    if (file == nullptr) {
      WEIR_CO_TRY(file, co_await segment->log_file(runtime::OpenMode::kCreate));
      if (segment->written_bytes() == 0) context_.files.mark_changed();
    }
    parts_.clear();
    size_t bytes = 0;
    size_t next = at;
    while (next < in_flight_.size() && parts_.size() < kPartsPerWrite && bytes < kBytesPerWrite) {
      if (next > at && in_flight_[next].roll_snapshot != nullptr) break;
      parts_.push_back(in_flight_[next].bytes.view());
      bytes += in_flight_[next].bytes.size();
      ++next;
    }
    if (bytes == 0) {  // queued by write_roll()
      at = next;
      continue;
    }
    WEIR_CO_CHECK(co_await file->write_at(static_cast<uint64_t>(segment->written_bytes()), parts_));
    if (stalled_) end_stall();
    const Offset reached = in_flight_[next - 1].next_offset;
    flusher_.offer_to_journal(*segment, parts_, reached);
    segment->on_written(bytes);
    at = next;
    advance_written(reached);
    if (segment->must_spill()) {
      const Result<void> spilled = co_await segment->write_indexes();
      // After a transient error the index entries stay in memory.
      if (!spilled && !is_passing(spilled.error())) co_return spilled;
    }
  }
  co_return Result<void>();
}

// Fsyncs the finished segment, writes its indexes and a producer snapshot, and only then creates the next file. A crash must not
// leave a later segment after an incomplete one: recovery could not distinguish that hole from a gap left by compaction.
Task<Result<void>> LogWriter::switch_segment(QueuedBatch& first) {
  LogFiles& files = context_.files;
  const std::shared_ptr<Segment> previous = segments_.writing();
  WEIR_ASSERT(previous->is_complete(), previous->written_bytes(), previous->size_bytes());
  if (previous->size_bytes() == 0) {  // an empty segment before a large gap: its file name records the log start
    const auto created = co_await previous->log_file(runtime::OpenMode::kCreate);
    if (!created) co_return fail(created.error());
    files.mark_changed();
  }
  if (!previous->is_synced()) {
    WEIR_CO_TRY(const auto file, co_await previous->log_file());
    const Result<void> synced = co_await file->sync_data();
    WEIR_CO_CHECK(fatal_if_failed(synced));
    previous->on_synced(previous->written_bytes());
  }
  const Result<void> directory_synced = co_await files.sync_changes();
  WEIR_CO_CHECK(fatal_if_failed(directory_synced));
  WEIR_CO_CHECK(co_await previous->write_aborted());
  WEIR_CO_CHECK(fatal_if_failed(co_await previous->sync_aborted()));
  WEIR_CO_CHECK(co_await previous->write_indexes());
  WEIR_CO_CHECK(co_await snapshots_.write(first.base_offset, *first.roll_snapshot));
  const std::shared_ptr<Segment> next = segments_[segments_.index_of(first.base_offset)];
  WEIR_ASSERT(next->base_offset() == first.base_offset, next->base_offset(), first.base_offset);
  // The file must exist, even if it stays empty, before older segments can be deleted: its name then records the log's position.
  const auto created = co_await next->log_file(runtime::OpenMode::kCreate);
  if (!created) co_return fail(created.error());
  files.mark_changed();
  first.roll_snapshot.reset();
  segments_.set_writing(next);
  state_waiters_.notify_all();
  // Regardless of the flush options, fsync the indexes of the finished segment so that it no longer needs recovery.
  flusher_.request_flush();
  co_return Result<void>();
}

void LogWriter::advance_written(Offset offset) {
  LogOffsets& offsets = context_.offsets;
  WEIR_ASSERT(offset > offsets.written && offset <= offsets.end, offset, offsets.written, offsets.end);
  offsets.written = offset;
  written_waiters_.notify_all();
  if (context_.observer != nullptr) context_.observer->on_written(offsets.written);
  flusher_.on_written(segments_.writing()->becomes_nearly_full(context_.options.segment_bytes));
}

}  // namespace weir::storage
