#include "weir/runtime/real/cgroup.h"

#include <fstream>

#include <fmt/format.h>

namespace weir::runtime {

std::string Cgroup::read(std::string_view file) const {
  std::string line;
  std::ifstream stream(fmt::format("{}/{}", directory, file));
  std::getline(stream, line);
  return line;
}

// Each line of /proc/self/cgroup is ID:CONTROLLERS:PATH. The v2 hierarchy has no controllers.
std::vector<Cgroup> own_cgroups(const std::string& root, const std::string& controller) {
  std::vector<Cgroup> found;
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const size_t first = line.find(':');
    const size_t second = first == std::string::npos ? first : line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = fmt::format(",{},", line.substr(first + 1, second - first - 1));
    const bool is_v2 = controllers == ",,";
    if (!is_v2 && !controllers.contains(fmt::format(",{},", controller))) continue;
    const std::string mount = fmt::format("{}/sys/fs/cgroup/{}", root, is_v2 ? "" : controller);
    for (std::string group = line.substr(second + 1);; group.resize(group.rfind('/'))) {
      found.push_back({mount + group, is_v2});
      if (!group.contains('/')) break;
    }
  }
  return found;
}

}  // namespace weir::runtime
