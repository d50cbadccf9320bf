// How much memory this process can use: the machine's, its cgroup's limit, and its address space limit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace weir::runtime {

// In bytes. Empty: unlimited, or unknown.
struct MemoryLimits {
  std::optional<uint64_t> machine;
  std::optional<uint64_t> cgroup;         // the lowest limit of the process's cgroup and its ancestors, v1 or v2
  std::optional<uint64_t> address_space;  // the soft RLIMIT_AS

  // The least of the three. 0: none is known.
  uint64_t least() const;
};

// Reads a few small files synchronously: call it at startup, not on a running shard. `root` is prepended to /proc and /sys.
MemoryLimits read_memory_limits(const std::string& root = "");

}  // namespace weir::runtime
