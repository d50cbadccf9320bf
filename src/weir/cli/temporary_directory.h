// The data directory of a temporary node: $TMPDIR/weir-temporary-XXXXXX. The destructor removes it, and so does std::quick_exit.
//
// Owner: the command, which has at most one. It outlives the node and the process's threads.
//
// Invariants: the directory is locked before it gets its marker file, and the marker is removed last. A directory with a marker
// and without a lock therefore belongs to a process that was killed.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "weir/base/error.h"

namespace weir::cli {

class TemporaryDirectory {
 public:
  // Also removes the directories that this user's killed processes have left. Errors: kDiskError.
  static Result<std::unique_ptr<TemporaryDirectory>> create();
  ~TemporaryDirectory();
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

  // Absolute.
  const std::string& path() const { return path_; }

 private:
  TemporaryDirectory(std::string path, int lock) : path_(std::move(path)), lock_(lock) {}
  void remove() const;

  const std::string path_;
  const int lock_;
};

}  // namespace weir::cli
