// Access to the machine's own files and environment variables, which users name in statements. Unlike Disk it knows symbolic
// links and the identity of a file, and it is not simulated.
//
// Shard: any thread. The calls on files block, so make them through Offload.
//
// Errors: kNotFound, kPermissionDenied, kInvalidArgument (not a regular file) and kUnavailable, with the path and the reason.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/error.h"

namespace weir::runtime {

std::optional<std::string> environment_variable(const std::string& name);

// Resolves the symbolic links, "." and ".." of an absolute path. Its last components need not exist; kInvalidArgument if one of
// those is ".." or a link to a missing file.
Result<std::string> canonical_path(const std::string& path);
// The same, but kPermissionDenied for a link of another account that leads to something which that account does not own. It may
// have been planted to make this process read or write there. Links of root and of the process's user are always followed.
Result<std::string> canonical_path_without_foreign_links(const std::string& path);

// The names in a directory, in no particular order.
Result<std::vector<std::string>> names_in_directory(const std::string& path);

struct LocalFileInfo {
  enum class Kind : uint8_t { kRegular, kLink, kOther };
  Kind kind = Kind::kRegular;
  uint64_t device = 0;  // may change at a reboot
  uint64_t inode = 0;
  uint64_t size = 0;
  int64_t modified_ns = 0;  // since 1970
  int64_t created_ns = 0;   // 0 if the file system does not store it
  bool is_deleted = false;
};

// Describes a symbolic link itself, not its target.
Result<LocalFileInfo> local_file_info(const std::string& path);

// A regular file that is open for reading. It stays readable after it has been renamed or deleted.
class LocalFile {
 public:
  // `path` is canonical. Fails if one of its components is a symbolic link, which then was created after it was checked.
  static Result<std::unique_ptr<LocalFile>> open(const std::string& path);
  ~LocalFile();
  LocalFile(const LocalFile&) = delete;
  LocalFile& operator=(const LocalFile&) = delete;

  Result<LocalFileInfo> info() const;
  // Returns fewer than `bytes` only at the end of the file.
  Result<std::string> read(uint64_t offset, size_t bytes) const;

 private:
  LocalFile(int fd, std::string path) : fd_(fd), path_(std::move(path)) {}

  int fd_;
  std::string path_;
};

}  // namespace weir::runtime
