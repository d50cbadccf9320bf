#include "weir/cli/temporary_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/command/report.h"

namespace weir::cli {
namespace {

constexpr std::string_view kTemporaryPrefix = "weir-temporary-";
constexpr int kRemovalAttemptsMax = 3;  // during std::quick_exit, other threads still create files

const TemporaryDirectory* current_temporary_directory = nullptr;

int open_for_locking(const std::filesystem::path& path) {
  return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

// The marker is invalid in a renamed copy, and on another host, which may not see the lock.
std::filesystem::path marker_path(const std::filesystem::path& directory) {
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  return directory / fmt::format(".{}@{}", directory.filename().string(), std::string_view(host));
}

std::error_code remove_marked_directory(const std::filesystem::path& directory) {
  const std::filesystem::path marker = marker_path(directory);
  std::error_code error;
  for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end; entry.increment(error)) {
    if (entry->path() != marker) std::filesystem::remove_all(entry->path(), error);
    if (error) return error;
  }
  std::filesystem::remove_all(directory, error);
  return error;
}

// Someone may be inspecting the data with weir serve --data-dir.
bool has_running_node(const std::filesystem::path& directory) {
  const int file = ::open((directory / "log/.lock").c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  struct flock lock{};
  lock.l_type = F_WRLCK;
  const bool is_locked = ::fcntl(file, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  ::close(file);
  return is_locked;
}

void remove_abandoned_directories(const std::filesystem::path& parent) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(parent, error), end; !error && entry != end; entry.increment(error)) {
    const std::filesystem::path& path = entry->path();
    if (!path.filename().string().starts_with(kTemporaryPrefix)) continue;
    const int lock = open_for_locking(path);
    if (lock < 0) continue;
    struct stat status{};
    const bool is_marked =
        ::fstat(lock, &status) == 0 && status.st_uid == ::geteuid() && ::access(marker_path(path).c_str(), F_OK) == 0;
    if (is_marked && ::flock(lock, LOCK_EX | LOCK_NB) == 0 && !has_running_node(path)) (void)remove_marked_directory(path);
    ::close(lock);
  }
}

}  // namespace

Result<std::unique_ptr<TemporaryDirectory>> TemporaryDirectory::create() {
  WEIR_ASSERT(current_temporary_directory == nullptr);
  const char* const variable = std::getenv("TMPDIR");
  const std::string configured = variable != nullptr && *variable != '\0' ? variable : "/tmp";
  const auto failure = [&](int error) {
    return fail(ErrorCode::kDiskError,
                fmt::format("cannot create a temporary directory in {}: {}\nset TMPDIR to a writable directory", configured,
                            std::generic_category().message(error)));
  };
  std::error_code error;
  const std::filesystem::path parent = std::filesystem::canonical(configured, error);
  if (error) return failure(error.value());
  remove_abandoned_directories(parent);

  std::string path = (parent / kTemporaryPrefix).string() + "XXXXXX";
  if (::mkdtemp(path.data()) == nullptr) return failure(errno);
  std::unique_ptr<TemporaryDirectory> directory(new TemporaryDirectory(path, open_for_locking(path)));
  if (directory->lock_ < 0 || ::flock(directory->lock_, LOCK_EX) != 0) return failure(errno);
  const int marker = ::open(marker_path(path).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (marker < 0) return failure(errno);
  ::close(marker);

  current_temporary_directory = directory.get();
  [[maybe_unused]] static const int registered = std::at_quick_exit([] {
    if (current_temporary_directory != nullptr) current_temporary_directory->remove();
  });
  return directory;
}

TemporaryDirectory::~TemporaryDirectory() {
  current_temporary_directory = nullptr;
  remove();
  if (lock_ >= 0) ::close(lock_);
}

void TemporaryDirectory::remove() const {
  std::error_code error;
  for (int attempt = 0; attempt < kRemovalAttemptsMax; ++attempt) {
    error = remove_marked_directory(path_);
    if (!error) return;
  }
  command::report_warning(fmt::format("cannot remove {}: {}", path_, error.message()));
}

}  // namespace weir::cli
