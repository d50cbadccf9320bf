#include "weir/storage/log_files.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/storage/segment_files.h"

namespace weir::storage {

std::string LogFiles::path_of(std::string_view name) const { return fmt::format("{}/{}", path_, name); }

std::string LogFiles::path_of(Offset base, std::string_view suffix) const { return path_of(segment_file_name(base, suffix)); }

runtime::Task<Result<void>> LogFiles::sync_changes() {
  WEIR_ASSERT(synced_changes_ <= changes_, synced_changes_, changes_);
  const uint64_t changes = changes_;
  if (changes == synced_changes_) co_return Result<void>();
  WEIR_CO_CHECK(co_await disk_.sync_directory(path_));
  synced_changes_ = std::max(synced_changes_, changes);
  co_return Result<void>();
}

}  // namespace weir::storage
