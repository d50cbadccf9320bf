#include <filesystem>
#include <fstream>
#include <map>

#include <gtest/gtest.h>

#include "weir/runtime/real/cpu_limit.h"
#include "weir/runtime/real/memory_limits.h"

namespace weir::runtime {
namespace {

using CgroupFiles = std::map<std::string, std::string>;

template <typename Limit>
Limit read_with_files(Limit (*read)(const std::string&), const CgroupFiles& files) {
  std::string root = testing::TempDir() + "cgroup-XXXXXX";
  EXPECT_NE(::mkdtemp(root.data()), nullptr);
  for (const auto& [path, text] : files) {
    std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
    std::ofstream(root + path) << text;
  }
  const Limit limit = read(root);
  std::filesystem::remove_all(root);
  return limit;
}

MemoryLimits limits_with_files(const CgroupFiles& files) { return read_with_files(&read_memory_limits, files); }

// Property: a CPU quota limits the usable CPUs in both cgroup versions, and no quota does not. Fails if a container with one CPU
// gets a shard for every CPU of its machine.
TEST(CpuLimit, follows_the_cgroup_quota) {
  const auto v2 = [](const std::string& limit) {
    return read_with_files(&usable_cpus, {{"/proc/self/cgroup", "0::/pods/weir\n"}, {"/sys/fs/cgroup/pods/cpu.max", limit}});
  };
  const auto v1 = [](const std::string& quota) {
    return read_with_files(&usable_cpus, {{"/proc/self/cgroup", "3:cpu,cpuacct:/docker/1\n"},
                                          {"/sys/fs/cgroup/cpu/cpu.cfs_quota_us", quota},
                                          {"/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n"}});
  };
  const size_t unlimited = read_with_files(&usable_cpus, {});
  EXPECT_EQ(v2("100000 100000\n"), 1U);
  EXPECT_EQ(v2("150000 100000\n"), 1U);
  EXPECT_EQ(v2("10000 100000\n"), 1U);
  EXPECT_EQ(v2("max 100000\n"), unlimited);
  EXPECT_EQ(v2("1000000000 100000\n"), unlimited);
  EXPECT_EQ(v1("100000\n"), 1U);
  EXPECT_EQ(v1("-1\n"), unlimited);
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
