#include "weir/runtime/temporary_file.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <string>
#include <utility>

#include "weir/runtime/cached_reads.h"
#include "weir/runtime/real/disk.h"

namespace weir::runtime {
namespace {

thread_local int cached_read_scopes = 0;
thread_local unsigned cached_read_misses = 0;

class RealTemporaryFile final : public TemporaryFile {
 public:
  RealTemporaryFile(int fd, std::string dir, std::string path = "") : fd_(fd), dir_(std::move(dir)), path_(std::move(path)) {}
  RealTemporaryFile(const RealTemporaryFile&) = delete;
  RealTemporaryFile& operator=(const RealTemporaryFile&) = delete;
  ~RealTemporaryFile() override {
    if (!path_.empty()) ::unlink(path_.c_str());
    ::close(fd_);
  }

  Result<void> append(ByteView bytes) override {
    while (!bytes.empty()) {
      const ssize_t written = ::write(fd_, bytes.data(), bytes.size());
      if (written < 0 && errno == EINTR) continue;
      if (written <= 0) return disk_failure("write to a temporary file in", dir_, written < 0 ? errno : EIO);
      bytes = bytes.subspan(static_cast<size_t>(written));
    }
    return {};
  }

  Result<void> read_at(uint64_t position, MutableBytes into) const override {
    while (!into.empty()) {
      const iovec part{into.data(), into.size()};
      const ssize_t read = ::preadv2(fd_, &part, 1, static_cast<off_t>(position), cached_read_scopes > 0 ? RWF_NOWAIT : 0);
      if (read < 0 && errno == EINTR) continue;
      if (read < 0 && cached_read_scopes > 0) ++cached_read_misses;
      if (read <= 0) return disk_failure("read a temporary file in", dir_, read < 0 ? errno : EIO);
      position += static_cast<uint64_t>(read);
      into = into.subspan(static_cast<size_t>(read));
    }
    return {};
  }

  Result<DiskSpace> space() const override {
    struct statvfs about{};
    if (::fstatvfs(fd_, &about) != 0) return disk_failure("measure the free space of", dir_, errno);
    return DiskSpace{.total_bytes = about.f_blocks * about.f_frsize, .usable_bytes = about.f_bavail * about.f_frsize};
  }

  Result<void> link_as(const std::string& path) const override {
    const std::string self = "/proc/self/fd/" + std::to_string(fd_);
    if (::linkat(AT_FDCWD, self.c_str(), AT_FDCWD, path.c_str(), AT_SYMLINK_FOLLOW) != 0)
      return disk_failure("link", path, errno);
    return {};
  }

 private:
  int fd_;
  std::string dir_;
  std::string path_;  // empty unless the file was adopted
};

}  // namespace

CachedReadScope::CachedReadScope() : misses_before_(cached_read_misses) { ++cached_read_scopes; }
CachedReadScope::~CachedReadScope() { --cached_read_scopes; }
bool CachedReadScope::has_missed() const { return cached_read_misses != misses_before_; }

Result<std::unique_ptr<TemporaryFile>> create_temporary_file(Disk& disk, const std::string& dir) {
  if (auto* const factory = dynamic_cast<TemporaryFileFactory*>(&disk)) return factory->create_temporary(dir);
  if (dynamic_cast<RealDisk*>(&disk) == nullptr) return create_memory_temporary_file();
  int fd = ::open(dir.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (fd < 0 && errno == EOPNOTSUPP) {  // NFS and some other file systems lack O_TMPFILE
    std::string path = dir + "/temporary.XXXXXX";
    fd = ::mkostemp(path.data(), O_CLOEXEC);
    if (fd >= 0) ::unlink(path.c_str());
  }
  if (fd < 0) return disk_failure("create a temporary file in", dir, errno);
  return std::make_unique<RealTemporaryFile>(fd, dir);
}

Result<std::unique_ptr<TemporaryFile>> adopt_temporary_file(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return disk_failure("open", path, errno);
  return std::make_unique<RealTemporaryFile>(fd, parent_directory(path), path);
}

}  // namespace weir::runtime
