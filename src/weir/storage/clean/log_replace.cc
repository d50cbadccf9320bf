// Replaces segments in crash-safe steps, with an fsync of the directory after each:
// - The fsynced .cleaned files are renamed to .swap. From here on, loading the log completes the swap (log_leftovers.cc).
// - The old files are renamed to .deleted.
// - The .swap files get their final names.
#include "weir/base/assert.h"
#include "weir/storage/clean/cleanable_log.h"
#include "weir/storage/log_core.h"

namespace weir::storage {
namespace {

constexpr Duration kRenameRetry = 1s;  // after a transient error

}  // namespace

Task<Result<std::shared_ptr<Segment>>> CleanableLog::begin_segment(Offset base) {
  co_await discard(base);
  const std::shared_ptr<Segment> segment = core_->segments().make_segment(base);
  segment->begin_cleaned();
  WEIR_CO_TRY(const auto file, co_await segment->log_file(runtime::OpenMode::kCreate));
  WEIR_CO_CHECK(co_await file->truncate(0));
  co_return segment;
}

Task<void> CleanableLog::discard(Offset base) {
  for (const std::string_view suffix : {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix}) {
    for (const std::string_view mark : {kCleanedSuffix, kSwapSuffix}) {
      const Result<void> removed = co_await files().disk().remove(files().path_of(base, suffix).append(mark));
      if (!removed) core_->context().logger().warning("log {}: {}", path(), removed.error().describe());
    }
  }
  files().mark_changed();
}

// Loading rolls back a .swap segment if a .cleaned file exists, so the leftovers of earlier passes must be deleted first.
Task<Result<void>> CleanableLog::delete_unfinished_segments(const Segment& except) {
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await files().disk().list(path()));
  for (const runtime::DirEntry& file : entries) {
    const auto name = parse_segment_file_name(file.name);
    const bool is_unfinished = name && (name->mark == kCleanedSuffix || name->mark == kSwapSuffix);
    if (is_unfinished && name->base != except.base_offset())
      WEIR_CO_CHECK(co_await files().disk().remove(files().path_of(file.name)));
  }
  co_return Result<void>();
}

Task<Result<void>> CleanableLog::rename_into_place(const std::vector<std::shared_ptr<Segment>>& old, Segment& cleaned) {
  for (const auto& segment : old) {
    if (!segment->is_removed()) WEIR_CO_CHECK(co_await segment->mark_deleted());
  }
  files().mark_changed();
  // The removal must be durable before the new segment gets its name. Otherwise the old segments could reappear beside it after a
  // crash.
  WEIR_CO_CHECK(co_await files().sync_changes());
  WEIR_CO_CHECK(co_await core_->segments().rename_into_place(cleaned));
  files().mark_changed();
  co_return co_await files().sync_changes();
}

// Retries until it succeeds or the log closes, in which case the next load completes the swap.
Task<Result<void>> CleanableLog::finish_swap(const std::vector<std::shared_ptr<Segment>>& old, Segment& cleaned) {
  for (;;) {
    const Result<void> named = co_await rename_into_place(old, cleaned);
    if (named || !is_passing(named.error())) co_return named;
    core_->context().logger().warning("log {}: {}", path(), named.error().describe());
    const MonoTime next = core_->context().executor().now() + kRenameRetry;
    const Result<void> slept = co_await runtime::sleep_until(core_->context().executor(), next, core_->context().stop.token());
    if (!slept) co_return Result<void>();
  }
}

// After this step, loading the log completes the swap.
Task<Result<void>> CleanableLog::commit(Segment& cleaned) {
  WEIR_CO_CHECK(co_await delete_unfinished_segments(cleaned));
  WEIR_CO_CHECK(co_await cleaned.mark_files(kSwapSuffix));
  files().mark_changed();
  co_return co_await files().sync_changes();
}

Task<Result<uint64_t>> CleanableLog::replace_segments(std::vector<std::shared_ptr<Segment>> old, std::shared_ptr<Segment> cleaned,
                                                      uint64_t generation) {
  WEIR_ASSERT(!old.empty() && cleaned->is_sealed() && cleaned->mark() == kCleanedSuffix, cleaned->base_offset());
  LogContext& context = core_->context();
  WEIR_CO_CHECK(co_await context.maintenance.acquire(context.executor()));
  const runtime::HeldPermit held(context.maintenance);
  const bool is_unchanged =
      context.status.check_open() && generation == core_->segments().generation() && core_->segments().contains_run(old);
  Result<void> committed = fail(ErrorCode::kCancelled, "the log changed during compaction");
  if (is_unchanged) committed = co_await commit(*cleaned);
  if (!committed) {
    const bool is_harmless = committed.error().code() == ErrorCode::kCancelled || is_passing(committed.error());
    if (is_harmless)
      co_await discard(cleaned->base_offset());
    else
      context.status.on_io_error(committed.error());
    co_return fail(committed.error());
  }
  if (const std::optional<Error>& failure = context.status.failure()) co_return fail(*failure);
  WEIR_ASSERT(generation == core_->segments().generation(), cleaned->base_offset());  // the lock is held

  core_->segments().replace(old, cleaned);
  core_->reader().clear_cache();  // it can hold aborted records whose index entries will soon be removed
  Result<void> done = co_await finish_swap(old, *cleaned);
  if (done) done = co_await core_->segments().save_txn_index_list();
  if (done) done = co_await core_->snapshots().delete_stray();
  if (!done && !is_passing(done.error())) context.status.on_io_error(done.error());
  if (const std::optional<Error>& failure = context.status.failure()) co_return fail(*failure);
  for (const auto& segment : old) core_->remover().unlink_later(segment);
  co_return core_->segments().generation();
}

}  // namespace weir::storage
