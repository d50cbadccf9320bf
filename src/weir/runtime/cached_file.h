// An open file that may have pages in the operating system's page cache. A File may implement this interface.
#pragma once

namespace weir::runtime {

class CachedFile {
 public:
  // Evicts the pages that were read, or written and synced. Takes milliseconds per gigabyte.
  virtual void leave_cache() = 0;

 protected:
  ~CachedFile() = default;
};

}  // namespace weir::runtime
