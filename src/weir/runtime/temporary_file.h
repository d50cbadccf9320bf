// A file without a name, for data that need not survive the process. It is deleted when it is destroyed or the process ends.
//
// Shard: any; one thread at a time, but many may read after the last append. Every call blocks until it is complete.
//
// Errors: those of Disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/runtime/disk.h"

namespace weir::runtime {

class TemporaryFile {
 public:
  virtual ~TemporaryFile() = default;

  // After an error the content of the file is unknown.
  virtual Result<void> append(ByteView bytes) = 0;
  // Fills all of `into`, or fails.
  virtual Result<void> read_at(uint64_t position, MutableBytes into) const = 0;
  // The space of the file system that holds the file.
  virtual Result<DiskSpace> space() const = 0;
  // Gives the file a name on its file system, under which it outlives this object. Nothing is synced.
  virtual Result<void> link_as(const std::string& /*path*/) const { return fail(ErrorCode::kUnsupportedFeature); }
};

// A Disk that wraps another implements this too.
class TemporaryFileFactory {
 public:
  virtual Result<std::unique_ptr<TemporaryFile>> create_temporary(const std::string& dir) = 0;

 protected:
  ~TemporaryFileFactory() = default;
};

// Creates a file on the file system of `dir`. For a simulated disk the file is in memory.
Result<std::unique_ptr<TemporaryFile>> create_temporary_file(Disk& disk, const std::string& dir);
// Opens a file that link_as() has named, for reading. That name is removed when the object is destroyed.
Result<std::unique_ptr<TemporaryFile>> adopt_temporary_file(const std::string& path);
// A file in memory.
std::unique_ptr<TemporaryFile> create_memory_temporary_file();

}  // namespace weir::runtime
