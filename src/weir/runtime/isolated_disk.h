// A Disk for a file system that may hang, such as a network mount. Every system call runs on threads that nothing else uses, and
// large transfers bypass the page cache where the file system allows it.
//
// Shard: that of the environment.
//
// Invariants:
// - Files are written sequentially, and the data may stay in a buffer until sync_data(), which ends the writing.
// - Calls have no time limit until a stop is requested. If one then does not return within 2 s, it and all later calls fail with
//   kCancelled. Locks are then kept until the process exits, because the call may still take effect.
//
// Errors: those of Disk; kUnsupportedFeature from volume(), space() and File::truncate().
#pragma once

#include <memory>
#include <string>

#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"

namespace weir::runtime {

class IsolatedDisk : public Disk {
 public:
  // Opens, reads and closes a file. Returns fewer than `bytes` only at its end.
  virtual Task<Result<SharedBytes>> read_range(std::string path, uint64_t position, size_t bytes) = 0;
};

// Returns null on a simulated machine.
std::unique_ptr<IsolatedDisk> make_isolated_disk(const Environment& env, StopToken stop);

}  // namespace weir::runtime
