#include "weir/storage/spare_file.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/bytes.h"
#include "weir/base/prng.h"

namespace weir::storage {
namespace {

constexpr int64_t kSpareStepBytes = 4 << 10;  // the block size of most file systems

}  // namespace

std::string SpareFile::path() const { return fmt::format("{}/{}", dir_, kSpareFile); }

runtime::Task<void> SpareFile::open() {
  const Result<runtime::DirEntry> existing = co_await environment_.disk.stat(path());
  if (!existing) co_return;
  bytes_ = static_cast<int64_t>(existing->size);
  const Result<runtime::DiskSpace> space = co_await environment_.disk.space(dir_);
  if (!space || space->usable_bytes >= static_cast<uint64_t>(std::max(bytes_, kSpareBytes))) co_return;
  environment_.log.warning("{} has only {} bytes free; releasing the spare file of {} bytes", dir_, space->usable_bytes, bytes_);
  const Result<void> removed = co_await environment_.disk.remove(path());
  if (removed) bytes_ = 0;
}

runtime::Task<void> SpareFile::maybe_grow(int64_t usable_bytes, size_t logs, size_t journaled_logs) {
  const int64_t needed = kSpareBytes + kSpareBytesPerLog * static_cast<int64_t>(logs) +
                         kSpareBytesPerJournaledLog * static_cast<int64_t>(journaled_logs);
  const int64_t most = (usable_bytes + bytes_) / 4 * 3;
  const int64_t wanted = std::min(needed, most) / kSpareStepBytes * kSpareStepBytes;
  if (wanted <= bytes_) co_return;
  const Result<void> grown = co_await grow_to(wanted);
  // A failure only leaves less space reserved, and the next call retries.
  if (!grown) environment_.log.warning("cannot reserve disk space for the next start: {}", grown.error().describe());
}

runtime::Task<Result<void>> SpareFile::grow_to(int64_t bytes) {
  WEIR_CO_TRY(const auto file, co_await environment_.disk.open(path(), runtime::OpenMode::kCreate));
  Bytes more(static_cast<size_t>(bytes - bytes_));
  Prng filler(static_cast<uint64_t>(bytes_));
  for (size_t at = 0; at < more.size(); at += sizeof(uint64_t)) {
    const uint64_t word = filler.next();
    std::memcpy(more.data() + at, &word, sizeof word);
  }
  const ByteView part(more);
  WEIR_CO_CHECK(co_await file->write_at(static_cast<uint64_t>(bytes_), {&part, 1}));
  bytes_ = bytes;
  co_return co_await file->sync_data();
}

}  // namespace weir::storage
