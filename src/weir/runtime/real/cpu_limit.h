// How many CPUs this process can use.
#pragma once

#include <cstddef>
#include <string>

namespace weir::runtime {

// The CPUs in the affinity mask, or the cgroup's CPU quota, rounded down, if that is lower. At least 1. Reads a few small files
// synchronously. `root` is prepended to /proc and /sys.
size_t usable_cpus(const std::string& root = "");

}  // namespace weir::runtime
