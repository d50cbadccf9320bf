#include "weir/runtime/real/memory_limits.h"

#include <filesystem>
#include <fstream>
#include <map>

#include <gtest/gtest.h>

namespace weir::runtime {
namespace {

MemoryLimits limits_with_files(const std::map<std::string, std::string>& files) {
  std::string root = testing::TempDir() + "memory-limits-XXXXXX";
  EXPECT_NE(::mkdtemp(root.data()), nullptr);
  for (const auto& [path, text] : files) {
    std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
    std::ofstream(root + path) << text;
  }
  const MemoryLimits limits = read_memory_limits(root);
  std::filesystem::remove_all(root);
  return limits;
}

// Property: the cgroup limit is the lowest one on the path to the root, in both versions. Fails if only the process's own group
// is read, or when "unlimited" is taken for a limit.
TEST(MemoryLimits, finds_the_lowest_cgroup_limit) {
  EXPECT_EQ(limits_with_files({{"/proc/self/cgroup", "0::/pods/weir\n"},
                               {"/sys/fs/cgroup/pods/weir/memory.max", "max\n"},
                               {"/sys/fs/cgroup/pods/memory.max", "5000\n"},
                               {"/sys/fs/cgroup/memory.max", "9000\n"}})
                .cgroup,
            5000U);
  EXPECT_EQ(limits_with_files({{"/proc/self/cgroup", "5:cpu:/other\n4:blkio,memory:/docker/1\n"},
                               {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "7000\n"}})
                .cgroup,
            7000U);
  EXPECT_EQ(limits_with_files({{"/proc/self/cgroup", "4:memory:/\nnonsense\n"},
                               {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n"}})
                .cgroup,
            std::nullopt);
  EXPECT_GT(limits_with_files({}).least(), 0U);
}

// Property: unknown limits do not count. Fails if one is taken for 0.
TEST(MemoryLimits, least_ignores_unknown_limits) {
  EXPECT_EQ((MemoryLimits{.machine = 30, .cgroup = std::nullopt, .address_space = 20}).least(), 20U);
  EXPECT_EQ((MemoryLimits{.machine = std::nullopt, .cgroup = 10, .address_space = 20}).least(), 10U);
  EXPECT_EQ(MemoryLimits().least(), 0U);
}

}  // namespace
}  // namespace weir::runtime
