// Whether RealDisk calls fsync. It applies to the whole process.
#pragma once

#include <atomic>

namespace weir::runtime {

// Set by a process that writes only files that are removed when it exits.
inline std::atomic<bool> skips_fsync = false;

}  // namespace weir::runtime
