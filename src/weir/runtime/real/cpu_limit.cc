#include "weir/runtime/real/cpu_limit.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <sstream>

#include "weir/runtime/real/cgroup.h"

namespace weir::runtime {

size_t usable_cpus(const std::string& root) {
  cpu_set_t mask;
  int64_t cpus = ::sched_getaffinity(0, sizeof mask, &mask) == 0 ? CPU_COUNT(&mask) : ::sysconf(_SC_NPROCESSORS_ONLN);
  for (const Cgroup& group : own_cgroups(root, "cpu")) {
    // Without a quota, v2 has "max" and v1 has -1.
    std::istringstream limit(group.is_v2 ? group.read("cpu.max")
                                         : group.read("cpu.cfs_quota_us") + " " + group.read("cpu.cfs_period_us"));
    int64_t quota = 0;
    int64_t period = 0;
    if (limit >> quota >> period && quota > 0 && period > 0) cpus = std::min(cpus, quota / period);
  }
  return static_cast<size_t>(std::max<int64_t>(1, cpus));
}

}  // namespace weir::runtime
