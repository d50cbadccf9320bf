#include "weir/streams/state/copy_log.h"

#include <memory>
#include <vector>

namespace weir::streams {
namespace {

constexpr size_t kCopyChunkBytes = size_t{1} << 20;

runtime::Task<Result<void>> copy_file(runtime::Disk* disk, std::string from, std::string to) {
  WEIR_CO_TRY(const std::unique_ptr<runtime::File> source, co_await disk->open(std::move(from), runtime::OpenMode::kReadWrite));
  // After a power failure the copy must not be ahead of the original.
  WEIR_CO_CHECK(co_await source->sync_data());
  WEIR_CO_TRY(const std::unique_ptr<runtime::File> copy, co_await disk->open(std::move(to), runtime::OpenMode::kCreateNew));
  Bytes chunk(kCopyChunkBytes);
  for (uint64_t position = 0;;) {
    WEIR_CO_TRY(const size_t size, co_await source->read_at(position, chunk));
    if (size == 0) break;
    const ByteView parts[] = {ByteView(chunk).first(size)};
    WEIR_CO_CHECK(co_await copy->write_at(position, parts));
    position += size;
  }
  co_return co_await copy->sync_data();
}

}  // namespace

runtime::Task<Result<void>> copy_epoch_log(runtime::Disk* disk, std::string from, std::string to) {
  WEIR_CO_CHECK(co_await disk->create_directories(from));
  WEIR_CO_TRY(const std::vector<runtime::DirEntry> entries, co_await disk->list(from));
  for (const runtime::DirEntry& entry : entries) {
    if (entry.name.ends_with(".epochs")) WEIR_CO_CHECK(co_await copy_file(disk, from + "/" + entry.name, to + "/" + entry.name));
  }
  co_return co_await disk->sync_directory(to);
}

}  // namespace weir::streams
