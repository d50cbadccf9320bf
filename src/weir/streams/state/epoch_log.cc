#include "weir/streams/state/epoch_log.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/state/unfinished_copy.h"

namespace weir::streams {

using runtime::OpenMode;

namespace {

std::vector<ByteView> file_parts_of(const EncodedEpoch& encoded) {
  std::vector<ByteView> parts = {encoded.catalog};
  for (const ByteView part : encoded.record.parts()) parts.push_back(part);
  return parts;
}

}  // namespace

Task<Result<Recovered>> EpochLog::open(LogCatalog catalog, std::vector<Table*> tables, RecoverySpill spill) {
  WEIR_CO_CHECK(co_await env_.disk.create_directories(dir_));
  WEIR_CO_TRY(lock_, co_await env_.disk.lock(dir_ + "/lock"));
  WEIR_CO_TRY(Recovered recovered, co_await recover(env_, dir_, &catalog, &tables, spill));
  co_return co_await resume(std::move(catalog), std::move(tables), std::move(recovered));
}

Task<Result<Recovered>> EpochLog::reopen(LogCatalog catalog, std::vector<Table*> tables, Recovered known) {
  WEIR_CO_TRY(lock_, co_await env_.disk.lock(dir_ + "/lock"));
  WEIR_CO_TRY(Recovered recovered, co_await find_log_end(&env_.disk, dir_, std::move(known)));
  co_return co_await resume(std::move(catalog), std::move(tables), std::move(recovered));
}

Task<Result<void>> EpochLog::initialize(CheckpointEncoder checkpoint, MonoTime deadline) {
  const std::string path = dir_ + "/" + epoch_file_name(1);
  const std::string unfinished = path + std::string(kUnfinishedCopySuffix);
  WEIR_CO_TRY(const std::unique_ptr<runtime::File> file, co_await env_.disk.open(unfinished, OpenMode::kCreateNew));
  for (uint64_t position = 0; !checkpoint.is_done();) {
    if (env_.executor.now() >= deadline) co_return fail(ErrorCode::kDeadlineExceeded);
    WEIR_CO_TRY(const EncodedEpoch encoded, checkpoint.next());
    const std::vector<ByteView> parts = file_parts_of(encoded);
    WEIR_CO_CHECK(co_await file->write_at(position, parts));
    position += encoded.catalog.size() + encoded.record.size();
    co_await runtime::yield(env_.executor);
  }
  WEIR_CO_CHECK(co_await file->sync_data());
  WEIR_CO_CHECK(co_await env_.disk.rename(unfinished, path));
  co_return co_await env_.disk.sync_directory(dir_);
}

Task<Result<Recovered>> EpochLog::resume(LogCatalog catalog, std::vector<Table*> tables, Recovered recovered) {
  encoder_.resume(std::move(catalog), std::move(tables), recovered.epoch, recovered.files.empty() ? kRanges : recovered.images,
                  recovered.bytes);
  for (const uint64_t number : recovered.files) files_.push_back(std::make_shared<LogFile>(LogFile{number, nullptr, true}));
  WEIR_CO_CHECK(co_await open_last());
  size_bytes_ = recovered.size_bytes;
  written_epoch_ = recovered.epoch;
  // After a process crash, the recovered data may be in the page cache only.
  for (const auto& file : files_) file->is_clean = false;
  WEIR_CO_CHECK(co_await env_.disk.sync_directory(dir_));
  WEIR_CO_CHECK(co_await sync());
  co_return recovered;
}

Task<Result<void>> EpochLog::open_last() {
  if (files_.empty()) co_return Result<void>();
  LogFile& last = *files_.back();
  WEIR_CO_TRY(last.file, co_await env_.disk.open(dir_ + "/" + epoch_file_name(last.number), OpenMode::kReadWrite));
  co_return Result<void>();
}

Task<Result<void>> EpochLog::begin_file() {
  const uint64_t number = files_.empty() ? 1 : files_.back()->number + 1;
  // The file may exist already, if this retries a write that failed for lack of space.
  WEIR_CO_TRY(auto file, co_await env_.disk.open(dir_ + "/" + epoch_file_name(number), OpenMode::kCreate));
  // The directory entry must be durable before that of a later file, or recovery would treat the later file as the first.
  WEIR_CO_CHECK(co_await env_.disk.sync_directory(dir_));
  files_.push_back(std::make_shared<LogFile>(LogFile{number, std::move(file), false}));
  size_bytes_ = 0;
  prepared_->begins_cycle = false;
  co_return Result<void>();
}

Task<Result<void>> EpochLog::write() {
  WEIR_ASSERT(prepared_);
  if (!prepared_->outcome) co_return prepared_->outcome;
  if (prepared_->begins_cycle) WEIR_CO_CHECK(co_await begin_file());
  const std::shared_ptr<LogFile> file = files_.back();
  const std::vector<ByteView> parts = file_parts_of(*prepared_);
  const Result<void> written = co_await file->file->write_at(size_bytes_, parts);
  if (!written) {
    // An unknown part of the record was written.
    WEIR_CO_CHECK(co_await file->file->truncate(size_bytes_));
    co_return written;
  }
  file->is_clean = false;
  const size_t bytes = prepared_->catalog.size() + prepared_->record.size();
  size_bytes_ += bytes;
  written_bytes_ += bytes;
  written_epoch_ = prepared_->epoch;
  prepared_.reset();
  co_return Result<void>();
}

Task<Result<void>> EpochLog::sync(Deadline, runtime::StopToken) {
  const uint64_t epoch = written_epoch_;
  // Work on a copy, because new files may be added meanwhile.
  const std::vector<std::shared_ptr<LogFile>> files(files_.begin(), files_.end());
  for (const std::shared_ptr<LogFile>& file : files) {
    if (file->is_clean) continue;
    if (!file->file) {
      WEIR_CO_TRY(file->file, co_await env_.disk.open(dir_ + "/" + epoch_file_name(file->number), OpenMode::kReadWrite));
    }
    file->is_clean = true;  // a concurrent write makes it dirty again
    const Result<void> synced = co_await file->file->sync_data();
    if (!synced) {
      file->is_clean = false;
      co_return synced;
    }
  }
  durable_epoch_ = std::max(durable_epoch_, epoch);
  // All files but the last are complete checkpoints and durable, so only the newest of those is needed.
  for (size_t i = 0; i + 2 < files.size(); ++i) {
    WEIR_CO_CHECK(co_await env_.disk.remove(dir_ + "/" + epoch_file_name(files[i]->number)));
    files_.pop_front();
  }
  co_return Result<void>();
}

}  // namespace weir::streams
