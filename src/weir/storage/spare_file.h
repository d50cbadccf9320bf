// Disk space that a log directory reserves for the next start, which must be able to write even if other programs have filled the
// disk. The space is a file of random bytes, which a file system cannot compress. The file is never read.
//
// Owner: ManagedDirectory.
//
// Format: docs/formats/log-directory.md.
#pragma once

#include <cstdint>
#include <string>

#include "weir/base/error.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task.h"

namespace weir::storage {

inline constexpr std::string_view kSpareFile = "weir-spare";
// Startup writes additional data for each log: checkpoint entries, a metadata record and a small file.
inline constexpr int64_t kSpareBytes = 256 << 10;
inline constexpr int64_t kSpareBytesPerLog = 512;
// The replay of a journal entry can take a new block of its segment, however few bytes of the journal it frees.
inline constexpr int64_t kSpareBytesPerJournaledLog = 4 << 10;

class SpareFile {
 public:
  SpareFile(runtime::Environment& environment, const std::string& dir) : environment_(environment), dir_(dir) {}

  // Call at startup, before any write. Deletes the file if less space than its size is free.
  runtime::Task<void> open();
  // Call periodically. Grows the file to the size required for `logs` logs, but to at most 3/4 of the available space, so that
  // space remains for later starts.
  runtime::Task<void> maybe_grow(int64_t usable_bytes, size_t logs, size_t journaled_logs = 0);

 private:
  std::string path() const;
  runtime::Task<Result<void>> grow_to(int64_t bytes);

  runtime::Environment& environment_;
  const std::string& dir_;
  int64_t bytes_ = 0;
};

}  // namespace weir::storage
