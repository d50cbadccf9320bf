// The exchange of segments, step by step: .cleaned, synced; .swap, from where on a start finishes it (log_leftovers.cc); the old
// files go; the new ones get their names. The directory is synced after each.
#include <algorithm>

#include "weir/base/assert.h"
#include "weir/storage/clean/cleanable_log.h"
#include "weir/storage/log_core.h"

namespace weir::storage {
namespace {

constexpr Duration kRenameRetry = 1s;  // after an error that passes

}  // namespace

Task<Result<std::shared_ptr<Segment>>> CleanableLog::begin_segment(Offset base) {
  co_await discard(base);
  const std::shared_ptr<Segment> segment = core_->make_segment(base);
  segment->begin_cleaned();
  WEIR_CO_TRY(const auto file, co_await segment->log_file(runtime::OpenMode::kCreate));
  WEIR_CO_CHECK(co_await file->truncate(0));
  co_return segment;
}

Task<void> CleanableLog::discard(Offset base) {
  for (const std::string_view suffix : {kLogSuffix, kOffsetIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix}) {
    for (const std::string_view mark : {kCleanedSuffix, kSwapSuffix}) {
      const Result<void> removed = co_await core_->disk().remove(core_->file_path(segment_file_name(base, suffix)).append(mark));
      if (!removed) core_->services.environment.log.warning("log {}: {}", core_->path, removed.error().describe());
    }
  }
  ++core_->directory_changes_;
}

// A start believes no .swap beside a .cleaned one: nothing of the kind may be left of an earlier pass.
Task<Result<void>> CleanableLog::drop_unfinished(const Segment& but) {
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> files, co_await core_->disk().list(core_->path));
  for (const runtime::DirEntry& file : files) {
    const auto name = parse_segment_file_name(file.name);
    const bool is_unfinished = name && (name->mark == kCleanedSuffix || name->mark == kSwapSuffix);
    if (is_unfinished && name->base != but.base_offset())
      WEIR_CO_CHECK(co_await core_->disk().remove(core_->file_path(file.name)));
  }
  co_return Result<void>();
}

Task<Result<void>> CleanableLog::rename_into_place(const std::vector<std::shared_ptr<Segment>>& old, Segment& cleaned) {
  for (const auto& segment : old) {
    if (!segment->is_removed()) WEIR_CO_CHECK(co_await segment->mark_deleted());
  }
  ++core_->directory_changes_;
  // All of them are gone for good before the new one has a name: beside it they would be read again after a power cut.
  WEIR_CO_CHECK(co_await core_->sync_directory());
  core_->renaming_ = true;
  const Result<void> named = co_await cleaned.mark_files({});
  core_->renaming_ = false;
  ++core_->cuts_;
  WEIR_CO_CHECK(named);
  ++core_->directory_changes_;
  co_return co_await core_->sync_directory();
}

// Until it is done, or the log closes: then the next start does it.
Task<Result<void>> CleanableLog::finish_swap(const std::vector<std::shared_ptr<Segment>>& old, Segment& cleaned) {
  for (;;) {
    const Result<void> named = co_await rename_into_place(old, cleaned);
    if (named || !is_passing(named.error())) co_return named;
    core_->services.environment.log.warning("log {}: {}", core_->path, named.error().describe());
    const MonoTime next = core_->executor().now() + kRenameRetry;
    const Result<void> slept = co_await runtime::sleep_until(core_->executor(), next, core_->stop_.token());
    if (!slept) co_return Result<void>();
  }
}

// From here on a start finishes the exchange.
Task<Result<void>> CleanableLog::commit(Segment& cleaned) {
  WEIR_CO_CHECK(co_await drop_unfinished(cleaned));
  WEIR_CO_CHECK(co_await cleaned.mark_files(kSwapSuffix));
  ++core_->directory_changes_;
  co_return co_await core_->sync_directory();
}

Task<Result<uint64_t>> CleanableLog::replace_segments(std::vector<std::shared_ptr<Segment>> old, std::shared_ptr<Segment> cleaned,
                                                      uint64_t generation) {
  WEIR_ASSERT(!old.empty() && cleaned->is_sealed() && cleaned->mark() == kCleanedSuffix, cleaned->base_offset());
  WEIR_CO_CHECK(co_await core_->maintenance_.acquire(core_->executor()));
  const runtime::HeldPermit held(core_->maintenance_);
  std::vector<std::shared_ptr<Segment>>& segments = core_->segments_;
  const auto is_same = [&] {
    const size_t at = core_->segment_index(old.front()->base_offset());
    return core_->ready() && generation == core_->cuts_ && at + old.size() < segments.size() &&
           std::equal(old.begin(), old.end(), segments.begin() + static_cast<ptrdiff_t>(at));
  };
  Result<void> committed = fail(ErrorCode::kCancelled, "the log is another one since");
  if (is_same()) committed = co_await commit(*cleaned);
  if (!committed) {
    const bool is_harmless = committed.error().code() == ErrorCode::kCancelled || is_passing(committed.error());
    if (is_harmless)
      co_await discard(cleaned->base_offset());
    else
      core_->io_failed(committed.error());
    co_return fail(committed.error());
  }
  if (core_->failure) co_return fail(*core_->failure);
  WEIR_ASSERT(generation == core_->cuts_, cleaned->base_offset());  // nobody else has the files

  const size_t at = core_->segment_index(old.front()->base_offset());
  segments[at] = cleaned;
  segments.erase(segments.begin() + static_cast<ptrdiff_t>(at) + 1, segments.begin() + static_cast<ptrdiff_t>(at + old.size()));
  ++core_->cuts_;
  core_->tail_.clear();  // it has records that were aborted, and soon nobody will remember that
  Result<void> done = co_await finish_swap(old, *cleaned);
  if (done) done = co_await core_->drop_stray_snapshots();
  if (!done && !is_passing(done.error())) core_->io_failed(done.error());
  if (core_->failure) co_return fail(*core_->failure);
  for (const auto& segment : old) core_->tasks_.spawn(&Log::Core::delete_later, core_, segment);
  co_return core_->cuts_;
}

}  // namespace weir::storage
