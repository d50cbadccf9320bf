#include "weir/runtime/local_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include <fmt/core.h>

namespace weir::runtime {
namespace {

std::unexpected<Error> local_file_failure(const std::string& path, int error) {
  const ErrorCode code = error == ENOENT || error == ENOTDIR                   ? ErrorCode::kNotFound
                         : error == EACCES || error == EPERM || error == ELOOP ? ErrorCode::kPermissionDenied
                                                                               : ErrorCode::kUnavailable;
  return fail(code, fmt::format("cannot read \"{}\": {}", path, std::strerror(error)));
}

// Describes `path` if `fd` is AT_FDCWD, and otherwise the open file.
Result<LocalFileInfo> stat_local_file(int fd, const std::string& path) {
  using Kind = LocalFileInfo::Kind;
  const auto ns_of = [](const statx_timestamp& time) -> int64_t {
    constexpr int64_t kNsPerSecond = 1'000'000'000;
    return std::clamp<int64_t>(time.tv_sec, 0, INT64_MAX / kNsPerSecond / 2) * kNsPerSecond + time.tv_nsec;
  };
  const bool is_open = fd != AT_FDCWD;
  struct statx status{};
  if (::statx(fd, is_open ? "" : path.c_str(), is_open ? AT_EMPTY_PATH : AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS | STATX_BTIME,
              &status) != 0)
    return local_file_failure(path, errno);
  return LocalFileInfo{.kind = S_ISREG(status.stx_mode)   ? Kind::kRegular
                               : S_ISLNK(status.stx_mode) ? Kind::kLink
                                                          : Kind::kOther,
                       .device = uint64_t{status.stx_dev_major} << 32 | status.stx_dev_minor,
                       .inode = status.stx_ino,
                       .size = status.stx_size,
                       .modified_ns = ns_of(status.stx_mtime),
                       .created_ns = (status.stx_mask & STATX_BTIME) != 0 ? ns_of(status.stx_btime) : 0,
                       .is_deleted = status.stx_nlink == 0};
}

struct OwnedEntry {
  uid_t owner = 0;
  std::string link_target;  // empty unless it is a symbolic link
};

// Reads both through one descriptor, so that they belong to the same link.
Result<OwnedEntry> read_owned_entry(const std::string& path) {
  const int fd = ::open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC);
  if (fd < 0) return local_file_failure(path, errno);
  struct stat status{};
  std::array<char, PATH_MAX> target{};
  ssize_t bytes = ::fstat(fd, &status);
  if (bytes == 0 && S_ISLNK(status.st_mode)) bytes = ::readlinkat(fd, "", target.data(), target.size());
  const int error = errno;
  ::close(fd);
  if (bytes < 0) return local_file_failure(path, error);
  return OwnedEntry{status.st_uid, std::string(target.data(), static_cast<size_t>(bytes))};
}

// Resolves `path` from the canonical directory `at`, and checks the owner of each link.
Result<std::filesystem::path> follow_own_links(std::filesystem::path at, const std::filesystem::path& path, int& links_left) {
  for (const std::filesystem::path& part : path) {
    if (part == "..") at = at.parent_path();
    if (part.empty() || part == "." || part == "..") continue;
    const std::filesystem::path link = at /= part;
    const Result<OwnedEntry> entry = read_owned_entry(link);
    if (!entry && entry.error().code() != ErrorCode::kNotFound) return fail(entry.error());
    if (!entry || entry->link_target.empty()) continue;
    if (--links_left < 0) return local_file_failure(link, ELOOP);
    WEIR_TRY(at, follow_own_links(link.parent_path(), entry->link_target, links_left));
    if (entry->owner == 0 || entry->owner == ::geteuid()) continue;
    WEIR_TRY(const OwnedEntry target, read_owned_entry(at));
    if (target.owner != entry->owner) {
      return fail(
          ErrorCode::kPermissionDenied,
          fmt::format("the symbolic link \"{}\" belongs to another account, which does not own its target", link.string()));
    }
  }
  return at;
}

}  // namespace

std::optional<std::string> environment_variable(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

Result<std::string> canonical_path(const std::string& path) {
  std::string missing;  // the components after `existing`
  for (std::string existing = path;;) {
    const std::unique_ptr<char, void (*)(void*)> resolved(::realpath(existing.empty() ? "/" : existing.c_str(), nullptr),
                                                          &::free);
    if (resolved != nullptr) {
      const std::string found = resolved.get();
      return found == "/" && !missing.empty() ? missing : found + missing;
    }
    const size_t slash = existing.rfind('/');
    if (errno != ENOENT || slash == std::string::npos) return local_file_failure(path, errno);
    const std::string last = existing.substr(slash);
    struct stat link{};
    if (last == "/.." || ::lstat(existing.c_str(), &link) == 0)
      return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" leads through a file or directory that does not exist", path));
    if (last != "/" && last != "/.") missing.insert(0, last);
    existing.resize(slash);
  }
}

Result<std::string> canonical_path_without_foreign_links(const std::string& path) {
  constexpr int kLinksMax = 40;  // as in Linux
  WEIR_TRY(std::string canonical, canonical_path(path));
  int links_left = kLinksMax;
  WEIR_TRY(const std::filesystem::path checked, follow_own_links("/", path, links_left));
  WEIR_TRY(const std::filesystem::path returned, follow_own_links("/", canonical, links_left));
  if (checked != returned) return fail(ErrorCode::kUnavailable, fmt::format("a link in \"{}\" has just changed", path));
  return canonical;
}

Result<std::vector<std::string>> names_in_directory(const std::string& path) {
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(::opendir(path.c_str()), &::closedir);
  if (directory == nullptr) return local_file_failure(path, errno);
  std::vector<std::string> names;
  while (const dirent* const entry = ::readdir(directory.get())) names.emplace_back(entry->d_name);
  return names;
}

Result<std::unique_ptr<LocalFile>> LocalFile::open(const std::string& path) {
  int fd = ::open("/", O_PATH | O_CLOEXEC);
  for (size_t begin = 1; fd >= 0 && begin < path.size();) {
    const size_t end = std::min(path.find('/', begin), path.size());
    // Without O_NONBLOCK, opening a FIFO would wait for a writer.
    const int flags = end == path.size() ? O_RDONLY | O_NONBLOCK | O_NOCTTY : O_PATH | O_DIRECTORY;
    const int next = ::openat(fd, path.substr(begin, end - begin).c_str(), flags | O_NOFOLLOW | O_CLOEXEC);
    const int error = errno;
    ::close(fd);
    errno = error;
    fd = next;
    begin = end + 1;
  }
  if (fd < 0) return local_file_failure(path, errno);
  std::unique_ptr<LocalFile> file(new LocalFile(fd, path));
  struct stat status{};
  if (::fstat(fd, &status) != 0) return local_file_failure(path, errno);
  if (!S_ISREG(status.st_mode)) return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is not a regular file", path));
  return file;
}

LocalFile::~LocalFile() { ::close(fd_); }

Result<LocalFileInfo> local_file_info(const std::string& path) { return stat_local_file(AT_FDCWD, path); }

Result<LocalFileInfo> LocalFile::info() const { return stat_local_file(fd_, path_); }

Result<std::string> LocalFile::read(uint64_t offset, size_t bytes) const {
  std::string data(bytes, '\0');
  size_t size = 0;
  while (size < bytes) {
    const ssize_t count = ::pread(fd_, data.data() + size, bytes - size, static_cast<off_t>(offset + size));
    if (count == 0) break;
    if (count < 0 && errno != EINTR) return local_file_failure(path_, errno);
    if (count > 0) size += static_cast<size_t>(count);
  }
  data.resize(size);
  return data;
}

}  // namespace weir::runtime
