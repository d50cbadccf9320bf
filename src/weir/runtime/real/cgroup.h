// Finds the cgroups whose limits apply to this process.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace weir::runtime {

struct Cgroup {
  std::string directory;
  bool is_v2 = false;

  // The first line of one of its files; empty if there is none.
  std::string read(std::string_view file) const;
};

// The process's cgroup and its ancestors, in the v2 hierarchy and in the v1 hierarchy of `controller`. Some may not exist: in a
// container without a cgroup namespace, only the root does. `root` is prepended to /proc and /sys.
std::vector<Cgroup> own_cgroups(const std::string& root, const std::string& controller);

}  // namespace weir::runtime
