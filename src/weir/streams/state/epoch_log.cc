#include "weir/streams/state/epoch_log.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {

using runtime::OpenMode;
using runtime::Task;

Task<Result<Recovered>> EpochLog::open(LogCatalog catalog, std::vector<Table*> tables, RecoverySpill spill) {
  catalog_ = std::move(catalog);
  tables_ = std::move(tables);
  WEIR_CO_CHECK(co_await env_.disk.create_directories(dir_));
  WEIR_CO_TRY(lock_, co_await env_.disk.lock(dir_ + "/lock"));
  WEIR_CO_TRY(Recovered recovered, co_await recover(env_, dir_, &catalog_, &tables_, spill));
  logged_state_bytes_ = state_bytes();
  for (const uint64_t number : recovered.files) files_.push_back(std::make_shared<LogFile>(LogFile{number, nullptr, true}));
  WEIR_CO_CHECK(co_await open_last());
  size_bytes_ = recovered.size_bytes;
  next_range_ = recovered.images;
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

void EpochLog::prepare(EpochHeader head) {
  WEIR_ASSERT(prepared_.size() == 0 && head.epoch > written_epoch_, head.epoch, written_epoch_);
  begins_file_ = files_.empty() || next_range_ == kRanges;
  needs_catalog_ = needs_catalog_ || begins_file_;
  if (begins_file_) {
    next_range_ = 0;
    credit_bytes_ = 0;
  }
  if (needs_catalog_) {
    catalog_.epoch = written_epoch_;
    prepared_catalog_ = encode(catalog_);
  }
  std::vector<StoredPosition> all = head.positions;
  if (!needs_catalog_) {
    // Both lists are in the same order. A new partition shifts the positions after it, which are then written again.
    size_t at = 0;
    std::erase_if(head.positions, [&](const StoredPosition& one) { return at < positions_.size() && positions_[at++] == one; });
    if (head.stopped.size() == stopped_) head.stopped.clear();
  }
  positions_ = std::move(all);
  stopped_ = std::max(stopped_, head.stopped.size());
  head.durable = durable_epoch_;

  EpochWriter record(head);
  for (size_t number = 0; number < tables_.size(); ++number) {
    if (tables_[number]->changes() == 0) continue;
    record.begin_table(number);
    tables_[number]->take_changes([&](std::string_view key, std::optional<std::string_view> row) { record.row(key, row); });
    record.end_table();
  }
  // Whatever did not add to the state has made as many bytes of the log obsolete.
  const uint64_t before = std::exchange(logged_state_bytes_, state_bytes());
  credit_bytes_ += static_cast<int64_t>(record.size() + before) - static_cast<int64_t>(logged_state_bytes_);
  preparation_ = catch_spill_failure([&] { add_images(record); });
  prepared_epoch_ = head.epoch;
  prepared_ = std::move(record).finish();
  needs_catalog_ = false;
}

uint64_t EpochLog::state_bytes() const {
  uint64_t bytes = 0;
  for (const Table* table : tables_) bytes += table->rows().data_bytes();
  return bytes;
}

void EpochLog::add_images(EpochWriter& record) {
  const auto expected = static_cast<int64_t>(std::max<uint64_t>(logged_state_bytes_ / kRanges, image_bytes_min_));
  for (; next_range_ < kRanges && credit_bytes_ >= expected; ++next_range_) {
    const size_t before = record.size();
    record.begin_image(next_range_);
    for (size_t number = 0; number < tables_.size(); ++number) {
      bool is_begun = false;
      scanned_table_ = tables_[number];
      tables_[number]->scan_range(next_range_, [&](std::string_view key, std::string_view row) {
        if (!is_begun) record.begin_table(number);
        is_begun = true;
        record.row(key, row);
        return true;
      });
      if (is_begun) record.end_table();
    }
    credit_bytes_ -= static_cast<int64_t>(std::max(record.size() - before, image_bytes_min_));
  }
}

Task<Result<void>> EpochLog::begin_file() {
  const uint64_t number = files_.empty() ? 1 : files_.back()->number + 1;
  // The file may exist already, if this retries a write that failed for lack of space.
  WEIR_CO_TRY(auto file, co_await env_.disk.open(dir_ + "/" + epoch_file_name(number), OpenMode::kCreate));
  // The directory entry must be durable before that of a later file, or recovery would treat the later file as the first.
  WEIR_CO_CHECK(co_await env_.disk.sync_directory(dir_));
  files_.push_back(std::make_shared<LogFile>(LogFile{number, std::move(file), false}));
  size_bytes_ = 0;
  begins_file_ = false;
  co_return Result<void>();
}

Task<Result<void>> EpochLog::write() {
  WEIR_ASSERT(prepared_.size() > 0);
  if (!preparation_) co_return preparation_;
  if (begins_file_) WEIR_CO_CHECK(co_await begin_file());
  const std::shared_ptr<LogFile> file = files_.back();
  std::vector<ByteView> parts = {prepared_catalog_};
  for (const ByteView part : prepared_.parts()) parts.push_back(part);
  const Result<void> written = co_await file->file->write_at(size_bytes_, parts);
  if (!written) {
    // An unknown part of the record was written.
    WEIR_CO_CHECK(co_await file->file->truncate(size_bytes_));
    co_return written;
  }
  file->is_clean = false;
  const size_t bytes = prepared_catalog_.size() + prepared_.size();
  size_bytes_ += bytes;
  written_bytes_ += bytes;
  written_epoch_ = prepared_epoch_;
  prepared_catalog_ = Bytes();  // clear() would keep the memory while the job is idle
  prepared_.clear();
  co_return Result<void>();
}

Task<Result<void>> EpochLog::sync() {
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
