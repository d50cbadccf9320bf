#include "weir/runtime/private_file.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstring>

#include "weir/runtime/real/file.h"

namespace weir::runtime {
namespace {

constexpr mode_t kOwnersOnly = 0600;

// Creates an empty file with mode 0600. It is written and renamed afterwards.
Task<Result<void>> make_private(Disk& disk, std::string path) {
  WEIR_CO_TRY(const std::unique_ptr<File> file, co_await disk.open(path, OpenMode::kCreate));
  const auto* const real = dynamic_cast<const RealFile*>(file.get());
  if (real != nullptr && ::fchmod(real->fd(), kOwnersOnly) != 0) {
    co_return fail(ErrorCode::kPermissionDenied,
                   fmt::format("cannot restrict the permissions of {}: {}", path, std::strerror(errno)));
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> write_private_file(Disk& disk, std::string path, Bytes content) {
  WEIR_CO_CHECK(co_await disk.remove(path + ".tmp"));
  WEIR_CO_CHECK(co_await make_private(disk, path + ".tmp"));
  co_return co_await write_file_atomically(disk, std::move(path), std::move(content));
}

}  // namespace weir::runtime
