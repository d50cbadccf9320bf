// An open file that may have pages in the operating system's page cache. A File may implement this interface.
#pragma once

#include <cstddef>
#include <cstdint>

#include "weir/runtime/task.h"

namespace weir::runtime {

class CachedFile {
 public:
  // Evicts the pages that were read, or written and synced. Takes milliseconds per gigabyte.
  virtual void leave_cache() = 0;
  // Loads the range if its end is known not to be cached. Errors are left to the reads that follow.
  virtual Task<void> prefetch(uint64_t position, size_t size) = 0;

 protected:
  ~CachedFile() = default;
};

}  // namespace weir::runtime
