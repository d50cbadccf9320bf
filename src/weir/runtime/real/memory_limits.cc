#include "weir/runtime/real/memory_limits.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>

#include "weir/runtime/real/cgroup.h"

namespace weir::runtime {
namespace {

// cgroup v1 reports "unlimited" as the largest multiple of the page size below 2^63.
constexpr uint64_t kCgroupUnlimited = uint64_t{1} << 62;

void lower_limit(std::optional<uint64_t>& limit, std::optional<uint64_t> other) {
  if (other) limit = std::min(limit.value_or(*other), *other);
}

// Empty for a missing file and for "max".
std::optional<uint64_t> memory_limit_of(const Cgroup& group) {
  const std::string line = group.read(group.is_v2 ? "memory.max" : "memory.limit_in_bytes");
  uint64_t bytes = 0;
  const bool is_number = std::from_chars(line.data(), line.data() + line.size(), bytes).ec == std::errc();
  if (!is_number || bytes == 0 || bytes >= kCgroupUnlimited) return std::nullopt;
  return bytes;
}

}  // namespace

uint64_t MemoryLimits::least() const {
  std::optional<uint64_t> limit = machine;
  lower_limit(limit, cgroup);
  lower_limit(limit, address_space);
  return limit.value_or(0);
}

MemoryLimits read_memory_limits(const std::string& root) {
  MemoryLimits limits;
  const long pages = ::sysconf(_SC_PHYS_PAGES);
  const long page_bytes = ::sysconf(_SC_PAGESIZE);
  if (pages > 0 && page_bytes > 0) limits.machine = static_cast<uint64_t>(pages) * static_cast<uint64_t>(page_bytes);
  for (const Cgroup& group : own_cgroups(root, "memory")) lower_limit(limits.cgroup, memory_limit_of(group));
  rlimit address_space{};
  if (::getrlimit(RLIMIT_AS, &address_space) == 0 && address_space.rlim_cur != RLIM_INFINITY)
    limits.address_space = address_space.rlim_cur;
  return limits;
}

}  // namespace weir::runtime
