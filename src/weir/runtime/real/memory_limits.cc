#include "weir/runtime/real/memory_limits.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <string_view>

namespace weir::runtime {
namespace {

// cgroup v1 reports "unlimited" as the largest multiple of the page size below 2^63.
constexpr uint64_t kCgroupUnlimited = uint64_t{1} << 62;

void lower_limit(std::optional<uint64_t>& limit, std::optional<uint64_t> other) {
  if (other) limit = std::min(limit.value_or(*other), *other);
}

// Empty for a missing file and for "max".
std::optional<uint64_t> limit_in_file(const std::string& path) {
  std::string line;
  std::ifstream file(path);
  std::getline(file, line);
  uint64_t bytes = 0;
  const bool is_number = std::from_chars(line.data(), line.data() + line.size(), bytes).ec == std::errc();
  if (!is_number || bytes == 0 || bytes >= kCgroupUnlimited) return std::nullopt;
  return bytes;
}

// A limit applies to all descendants. In a container without a cgroup namespace only the mount's root exists.
std::optional<uint64_t> limit_of_hierarchy(const std::string& mount, std::string_view group, std::string_view file) {
  std::optional<uint64_t> limit;
  for (;;) {
    lower_limit(limit, limit_in_file(mount + std::string(group) + "/" + std::string(file)));
    const size_t slash = group.rfind('/');
    if (slash == std::string_view::npos) return limit;
    group = group.substr(0, slash);
  }
}

// Each line of /proc/self/cgroup is ID:CONTROLLERS:PATH. The v2 hierarchy has no controllers.
std::optional<uint64_t> cgroup_memory_limit(const std::string& root) {
  std::optional<uint64_t> limit;
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const size_t first = line.find(':');
    const size_t second = first == std::string::npos ? first : line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = "," + line.substr(first + 1, second - first - 1) + ",";
    const std::string_view group = std::string_view(line).substr(second + 1);
    if (controllers == ",,") {
      lower_limit(limit, limit_of_hierarchy(root + "/sys/fs/cgroup", group, "memory.max"));
    } else if (controllers.contains(",memory,")) {
      lower_limit(limit, limit_of_hierarchy(root + "/sys/fs/cgroup/memory", group, "memory.limit_in_bytes"));
    }
  }
  return limit;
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
  limits.cgroup = cgroup_memory_limit(root);
  rlimit address_space{};
  if (::getrlimit(RLIMIT_AS, &address_space) == 0 && address_space.rlim_cur != RLIM_INFINITY)
    limits.address_space = address_space.rlim_cur;
  return limits;
}

}  // namespace weir::runtime
