#include "weir/storage/log_flusher.h"

#include <utility>

#include "weir/base/assert.h"
#include "weir/base/internal_topics.h"

namespace weir::storage {
namespace {

constexpr Duration kSyncRetry = 100ms;  // after running out of file descriptors

}  // namespace

// Counts one call of sync_dirty().
class LogFlusher::SyncScope {
 public:
  explicit SyncScope(LogFlusher& flusher) : flusher_(flusher) { ++flusher_.syncs_; }
  ~SyncScope() {
    WEIR_ASSERT(flusher_.syncs_ > 0);
    if (--flusher_.syncs_ > 0) return;
    flusher_.idle_waiters_.notify_all();
    if (std::exchange(flusher_.requested_during_sync_, false)) flusher_.request_flush();
  }
  SyncScope(const SyncScope&) = delete;
  SyncScope& operator=(const SyncScope&) = delete;

 private:
  LogFlusher& flusher_;
};

LogFlusher::~LogFlusher() {
  if (journal_entries_pending_ > 0) context_.services.directory.journal->forget(*this);
}

Offset LogFlusher::recovery_point() const {
  const LogOffsets& offsets = context_.offsets;
  Offset point = offsets.durable;
  for (const auto& segment : segments_.all()) {
    if (segment->awaits_index_sync()) {
      point = std::min(point, segment->base_offset());
      break;
    }
  }
  if (const std::optional<Offset> unsaved = epochs_.unsaved_from()) point = std::min(point, *unsaved);
  return std::max(point, std::min(offsets.start, offsets.durable));
}

void LogFlusher::arm_timer() {
  const int64_t flush_ms = context_.options.flush_ms;
  if (flush_ms == INT64_MAX || context_.offsets.written <= context_.offsets.durable || is_armed()) return;
  context_.executor().arm(*this, context_.executor().now() + duration_of_ms(flush_ms));
}

void LogFlusher::on_fire() {
  if (context_.offsets.durable < context_.offsets.written || std::exchange(must_retry_, false)) request_flush();
}

void LogFlusher::request_flush() {
  if (context_.status.is_closing() || context_.status.has_failed()) return;
  if (syncs_ > 0) {
    requested_during_sync_ = true;
    return;
  }
  const LogOffsets& offsets = context_.offsets;
  const bool awaited = offsets.written > offsets.durable && (context_.options.flush_on_ack || awaited_end_ > offsets.durable);
  context_.services.directory.flushes().request(*this, awaited ? FlushUrgency::kAwaited : FlushUrgency::kBackground);
}

// A new segment file or leader epoch needs a flush anyway. The metadata log is read by tools that do not replay the journal.
void LogFlusher::offer_to_journal(const Segment& segment, std::span<const ByteView> batches, Offset end) {
  Journal* const journal = context_.services.directory.journal;
  if (journal == nullptr || !context_.options.flush_on_ack || context_.status.is_closing()) return;
  const std::string_view name = context_.files.name();
  if (context_.files.has_unsynced_changes() || epochs_.unsaved_from() || name == kMetadataLogName) return;
  if (!journal->add(*this, {context_.offsets.written, end}, {name, segment.base_offset(), segment.written_bytes()}, batches))
    return;
  journaled_end_ = end;
  ++journal_entries_pending_;
}

// If earlier writes are still being fsynced, these count as durable when that flush ends.
void LogFlusher::on_journal_result(OffsetRange offsets, bool is_durable) {
  --journal_entries_pending_;
  if (context_.status.has_failed()) return;
  if (!is_durable) {
    journaled_end_ = Offset(0);
    request_flush();
    return;
  }
  committed_ = {offsets.from == committed_.to ? committed_.from : offsets.from, offsets.to};
  advance_durable(context_.offsets.durable);
}

Task<Result<void>> LogFlusher::leave_journal() {
  Journal* const journal = context_.services.directory.journal;
  if (journal == nullptr) co_return Result<void>();
  WEIR_CO_CHECK(co_await journal->release(std::string(context_.files.name())));
  journaled_end_ = Offset(0);
  committed_ = {};
  co_return Result<void>();
}

void LogFlusher::on_written(bool segment_is_nearly_full) {
  const LogOffsets& offsets = context_.offsets;
  // A nearly full segment is flushed in the background, so that the fsync at the roll has little left to do.
  const bool is_due = context_.options.flush_on_ack || awaited_end_ > offsets.durable ||
                      offsets.written - offsets.durable >= context_.options.flush_messages;
  if (segment_is_nearly_full || (is_due && needs_flush())) {
    request_flush();
  } else {
    arm_timer();
  }
}

void LogFlusher::on_options_changed() {
  if (context_.options.flush_on_ack && context_.offsets.written > context_.offsets.durable) request_flush();
}

Task<Result<void>> LogFlusher::wait_durable(Offset offset, Deadline deadline) {
  const LogOffsets& offsets = context_.offsets;
  while (offsets.durable < offset) {
    if (const std::optional<Error>& failure = context_.status.failure()) co_return fail(*failure);
    awaited_end_ = std::max(awaited_end_, std::min(offset, offsets.end));
    if (needs_flush()) request_flush();
    const Result<void> woken = co_await durable_waiters_.wait(context_.executor(), deadline);
    if (!woken && offsets.durable < offset) co_return woken;
  }
  co_return Result<void>();
}

Task<void> LogFlusher::wait_idle() {
  while (syncs_ > 0) {
    const Result<void> woken = co_await idle_waiters_.wait(context_.executor());
    WEIR_ASSERT(woken.has_value());
  }
}

void LogFlusher::advance_durable(Offset offset) {
  LogOffsets& offsets = context_.offsets;
  if (offset >= committed_.from) offset = std::max(offset, committed_.to);
  WEIR_ASSERT(offset <= offsets.written && offsets.written <= offsets.end, offset, offsets.written, offsets.end);
  if (offset <= offsets.durable) return;
  offsets.durable = offset;
  if (!must_retry_) disarm();
  arm_timer();  // for data written during the flush
  durable_waiters_.notify_all();
  if (context_.observer != nullptr) context_.observer->on_durable(offsets.durable);
}

Task<void> LogFlusher::sync_dirty() {
  const SyncScope scope(*this);
  const Result<void> locked = co_await context_.maintenance.acquire(context_.executor());
  WEIR_ASSERT(locked.has_value());
  const runtime::HeldPermit lock(context_.maintenance);
  if (context_.status.has_failed()) co_return;
  requested_during_sync_ = false;  // this flush covers all requests so far
  const Result<void> synced = co_await sync_files(context_.offsets.written);
  if (synced) co_return;
  if (synced.error().code() != ErrorCode::kUnavailable) {
    context_.status.on_io_error(synced.error());
  } else if (!context_.status.is_closing()) {
    must_retry_ = true;
    context_.executor().arm(*this, context_.executor().now() + kSyncRetry);
  }
}

// Acknowledgments wait only for the dirty segments and the directory, so these are fsynced first, oldest segment first. The files
// that recovery could rebuild follow.
Task<Result<void>> LogFlusher::sync_files(Offset target) {
  if (context_.options.planted_ack_before_sync) advance_durable(target);
  const SegmentList::Segments segments = segments_.all();
  const std::shared_ptr<Segment> writing = segments_.writing();
  for (const auto& segment : segments) {
    if (segment->is_synced()) continue;
    const int64_t bytes = segment->written_bytes();
    std::shared_ptr<runtime::File> file = segment->open_log_file();
    if (file == nullptr) {
      WEIR_CO_TRY(file, co_await segment->log_file());
    }
    WEIR_CO_CHECK(co_await file->sync_data());
    segment->on_synced(bytes);
  }
  WEIR_CO_CHECK(co_await context_.files.sync_changes());
  advance_durable(target);
  // The list must have a segment before the recovery point passes it.
  WEIR_CO_CHECK(co_await segments_.save_txn_index_list());
  for (const auto& segment : segments) {
    if (!segment->awaits_index_sync() || segment->base_offset() >= writing->base_offset()) continue;
    WEIR_CO_CHECK(co_await segment->sync_indexes());
    segment->mark_indexes_synced();
  }
  WEIR_CO_CHECK(co_await snapshots_.sync());
  const LogOffsets& offsets = context_.offsets;
  // An epoch without a durable record is not saved, because loading the log would drop it again.
  if (const std::optional<Offset> unsaved = epochs_.unsaved_from(); unsaved && *unsaved < offsets.durable) {
    const Result<void> saved = co_await epochs_.save(context_.files);
    // After a transient error the next flush retries, and the recovery point stays behind until then.
    if (!saved && !is_passing(saved.error())) co_return saved;
  }
  if (awaited_end_ > offsets.durable && needs_flush()) request_flush();
  co_return Result<void>();
}

}  // namespace weir::storage
