#include "weir/storage/journal.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "weir/storage/segment_files.h"
#include "weir/storage/sync_files.h"

namespace weir::storage {
namespace {

// The file grows by zeros in steps, because an fsync that changes no size or extent needs no commit of the file system.
constexpr uint64_t kJournalGrowthBytes = 256 << 10;
// The fields of an entry with the longest name of a log, a commit record, and the zeros after it.
constexpr size_t kJournalEntryOverheadMax = kJournalEntryBytesMax - Journal::kWriteBytesMax;
constexpr size_t kCommitBytesKeptMax = 1 << 20;
constexpr Duration kJournalRetry = 100ms;
constexpr Duration kJournalPause = 5s;

// An fsync that was tried and has failed must not be retried, even if the cause is a full disk.
Result<void> as_final_sync_result(Result<void> synced) {
  if (synced || synced.error().code() != ErrorCode::kNoSpace) return synced;
  return fail(ErrorCode::kDiskError, synced.error().describe());
}

}  // namespace

Journal::Journal(runtime::Environment& environment, LogDirectory& directory, runtime::Volume& volume)
    : environment_(environment),
      directory_(directory),
      volume_(volume),
      generation_(environment.random.word()),
      tasks_(environment.executor) {}

std::string Journal::path(std::string_view name) const { return fmt::format("{}/{}", directory_.path(), name); }

bool Journal::add(JournalUser& user, OffsetRange offsets, const SegmentPosition& at, std::span<const ByteView> batches) {
  size_t bytes = 0;
  for (const ByteView batch : batches) bytes += batch.size();
  runtime::Executor& executor = environment_.executor;
  if (bytes > kWriteBytesMax || is_checkpointing_ || is_closing_ || executor.now() < paused_until_) return false;
  if (directory_.is_offline() || directory_.is_full()) return false;
  if (end_ + next_.bytes.size() + bytes + kJournalEntryOverheadMax > capacity_) {
    start_checkpoint();
    return false;
  }
  if (segments_.empty()) executor.arm(*this, executor.now() + kCheckpointInterval);
  if (const auto known = segments_.find(at.log); known != segments_.end()) {
    known->second = at.base_offset;
  } else {
    segments_.emplace(at.log, at.base_offset);
    logs_max_ = std::max(logs_max_, segments_.size());
  }
  append_journal_entry(next_.bytes, generation_, at, batches);
  next_.users.emplace_back(&user, offsets);
  if (!is_running_) executor.at_turn_end(*this);
  return true;
}

void Journal::forget(const JournalUser& user) {
  for (Commit* const commit : {&next_, &writing_}) {
    std::erase_if(commit->users, [&](const auto& entry) { return entry.first == &user; });
  }
}

void Journal::start_checkpoint() {
  if (segments_.empty()) return;
  is_checkpointing_ = true;
  if (!is_running_) environment_.executor.at_turn_end(*this);
}

runtime::Task<Result<void>> Journal::release(std::string log) {
  while (segments_.contains(log)) {
    if (directory_.is_offline()) co_return fail(directory_.offline_error());
    start_checkpoint();
    (void)co_await checkpoint_waiters_.wait(environment_.executor);
  }
  co_return Result<void>();
}

void Journal::on_turn_end() {
  if (!std::exchange(is_running_, true)) tasks_.spawn(&Journal::run, this);
}

runtime::Task<void> Journal::run(Journal* self) {
  runtime::Executor& executor = self->environment_.executor;
  while (!self->directory_.is_offline() && !self->is_closing_ && (!self->next_.bytes.empty() || self->is_checkpointing_)) {
    Result<void> done;
    if (self->next_.bytes.empty()) {
      done = co_await self->checkpoint();
      if (!done && is_passing(done.error())) (void)co_await runtime::sleep_until(executor, executor.now() + kJournalRetry);
    } else {
      std::swap(self->next_, self->writing_);
      done = co_await self->write_commit();
      if (!done) {
        // The replay would stop at the gap that this commit leaves, so nothing may follow it in this generation.
        self->is_checkpointing_ = true;
        self->paused_until_ = executor.now() + kJournalPause;
      }
      self->report(self->writing_, done.has_value());
      if (!done) self->report(self->next_, false);
    }
    if (!done && !is_passing(done.error())) self->directory_.take_offline(done.error());
  }
  self->is_running_ = false;
  self->checkpoint_waiters_.notify_all();
}

runtime::Task<Result<void>> Journal::write_commit() {
  append_commit_record(writing_.bytes, generation_, end_);
  const uint64_t position = std::exchange(end_, end_ + writing_.bytes.size());
  if (end_ + kJournalSlackBytes > file_bytes_) {
    const uint64_t size = std::max(end_, std::min(end_ + kJournalGrowthBytes, capacity_)) + kJournalSlackBytes;
    if (file_bytes_ == 0) {
      WEIR_CO_CHECK(co_await create_file(size));
    } else {
      WEIR_CO_CHECK(co_await grow_file(size));
    }
    file_bytes_ = size;
  }
  static constexpr std::array<std::byte, kJournalEndBytes> kZeros{};
  const ByteView parts[] = {writing_.bytes, kZeros};
  WEIR_CO_CHECK(co_await file_->write_at(position, parts));
  WEIR_CO_CHECK(as_final_sync_result(co_await file_->sync_data()));
  ++counts_.commits;
  counts_.writes += writing_.users.size();
  co_return Result<void>();
}

runtime::Task<Result<void>> Journal::create_file(uint64_t size) {
  runtime::Disk& disk = environment_.disk;
  Bytes content = journal_header(generation_);
  content.resize(size);
  WEIR_CO_CHECK(co_await runtime::write_file_atomically(disk, path(), std::move(content)));
  WEIR_CO_CHECK(co_await disk.open(path(kJournalMarkerFile), runtime::OpenMode::kCreate));
  WEIR_CO_TRY(file_, co_await disk.open(path(), runtime::OpenMode::kReadWrite));
  co_return as_final_sync_result(co_await disk.sync_directory(directory_.path()));
}

runtime::Task<Result<void>> Journal::grow_file(uint64_t size) {
  const Bytes zeros(size - file_bytes_);
  const ByteView part(zeros);
  WEIR_CO_CHECK(co_await file_->write_at(file_bytes_, {&part, 1}));
  co_return as_final_sync_result(co_await file_->sync_data());
}

void Journal::report(Commit& commit, bool is_durable) {
  for (const auto& [user, offsets] : commit.users) user->on_journal_result(offsets, is_durable);
  commit.users.clear();
  commit.bytes.clear();
  if (commit.bytes.capacity() > kCommitBytesKeptMax) commit.bytes = Bytes();
}

runtime::Task<Result<void>> Journal::checkpoint() {
  std::vector<std::string> paths;
  paths.reserve(segments_.size());
  for (const auto& [log, base] : segments_)
    paths.push_back(fmt::format("{}/{}/{}", directory_.path(), log, segment_file_name(base, kLogSuffix)));
  WEIR_CO_CHECK(as_final_sync_result(co_await sync_files_at(environment_, volume_, std::move(paths))));
  // A write error may have been reported to the log instead. The next start then needs the entries.
  if (directory_.is_offline()) co_return fail(directory_.offline_error());
  WEIR_CO_CHECK(co_await void_entries());
  ++counts_.checkpoints;
  segments_.clear();
  end_ = kJournalHeaderBytes;
  is_checkpointing_ = false;
  disarm();
  checkpoint_waiters_.notify_all();
  co_return Result<void>();
}

// Rewrites the header, which keeps the file's blocks for the next generation. A full disk gets them back instead.
runtime::Task<Result<void>> Journal::void_entries() {
  generation_ = environment_.random.word();
  if (file_bytes_ > 0 && !directory_.is_full()) {
    const Bytes header = journal_header(generation_);
    const ByteView part(header);
    const Result<void> written = co_await file_->write_at(0, {&part, 1});
    if (written) co_return as_final_sync_result(co_await file_->sync_data());
    if (!is_passing(written.error())) co_return written;
  }
  co_return co_await remove_file();
}

runtime::Task<Result<void>> Journal::remove_file() {
  file_.reset();
  file_bytes_ = 0;
  WEIR_CO_CHECK(co_await environment_.disk.remove(path(kJournalMarkerFile)));
  WEIR_CO_CHECK(as_final_sync_result(co_await environment_.disk.sync_directory(directory_.path())));
  WEIR_CO_CHECK(co_await environment_.disk.remove(path()));
  co_return as_final_sync_result(co_await environment_.disk.sync_directory(directory_.path()));
}

runtime::Task<Result<void>> Journal::close(bool is_obsolete) {
  is_closing_ = true;
  disarm();
  unlink();
  (void)co_await tasks_.join();
  if (directory_.is_offline()) co_return fail(directory_.offline_error());
  if (!is_obsolete || (file_ == nullptr && segments_.empty())) co_return Result<void>();
  co_return co_await remove_file();
}

}  // namespace weir::storage
