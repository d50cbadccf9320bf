#include "weir/coordinator/group/consumer/assignors.h"

#include <gtest/gtest.h>

#include "weir/base/prng.h"

namespace weir::coordinator::consumer {
namespace {

using modern::AssignmentSpec;
using modern::Partitions;

struct Scenario {
  std::vector<std::string> ids;
  std::vector<Partitions> now;
  AssignmentSpec spec;
};

Scenario random_scenario(Prng& random) {
  Scenario scenario;
  const size_t members = 1 + random.below(8);
  const size_t topics = 1 + random.below(5);
  scenario.spec.is_homogeneous = random.below(2) == 0;
  for (size_t at = 0; at < members; ++at) scenario.ids.push_back(fmt::format("m{}", at));
  scenario.now.resize(members);
  for (size_t at = 0; at < members; ++at) {
    modern::MemberSpec& member = scenario.spec.members.emplace_back();
    member.id = scenario.ids[at];
    for (size_t topic = 0; topic < topics; ++topic) {
      if (scenario.spec.is_homogeneous || random.below(3) > 0) member.topics.push_back({0, topic});
    }
    for (const Uuid& topic : member.topics)
      scenario.spec.partitions.try_emplace(topic, 1 + static_cast<int32_t>(random.below(12)));
  }
  for (const auto& [topic, count] : scenario.spec.partitions) {
    for (int32_t index = 0; index < count; ++index) {
      const size_t owner = random.below(members + 2);  // some partitions have no owner
      if (owner < members) scenario.now[owner].push_back({topic, PartitionIndex(index)});
    }
  }
  for (size_t at = 0; at < members; ++at) scenario.spec.members[at].current = &scenario.now[at];
  return scenario;
}

void expect_each_has_one_reader(const AssignmentSpec& scenario, const std::vector<Partitions>& targets) {
  std::map<modern::TopicPartition, int> owners;
  for (size_t at = 0; at < targets.size(); ++at) {
    EXPECT_TRUE(std::ranges::is_sorted(targets[at]));
    for (const modern::TopicPartition& one : targets[at]) {
      ++owners[one];
      EXPECT_TRUE(std::ranges::binary_search(scenario.members[at].topics, one.topic));
    }
  }
  size_t total = 0;
  for (const auto& [topic, count] : scenario.partitions) total += static_cast<size_t>(count);
  EXPECT_EQ(owners.size(), total);
  for (const auto& [one, count] : owners) EXPECT_EQ(count, 1);
}

// Property: for any subscriptions and current assignment, each partition is assigned to exactly one subscriber. With equal
// subscriptions, the counts of `uniform` differ by at most one. Fails if a partition is unassigned or the load is unbalanced.
TEST(Assignors, assign_each_partition_once) {
  for (uint64_t seed = 0; seed < 300; ++seed) {
    Prng random(seed);
    const Scenario scenario = random_scenario(random);
    SCOPED_TRACE(seed);
    expect_each_has_one_reader(scenario.spec, RangeAssignor().assign(scenario.spec));
    const std::vector<Partitions> targets = UniformAssignor().assign(scenario.spec);
    expect_each_has_one_reader(scenario.spec, targets);
    if (!scenario.spec.is_homogeneous) continue;
    const auto [least, most] = std::ranges::minmax(targets, {}, &Partitions::size);
    EXPECT_LE(most.size() - least.size(), 1u);
  }
}

// Property: `uniform` does not change a balanced assignment. Fails if every new target moves partitions.
TEST(Assignors, uniform_is_sticky) {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    Prng random(seed);
    Scenario scenario = random_scenario(random);
    const std::vector<Partitions> first = UniformAssignor().assign(scenario.spec);
    for (size_t at = 0; at < first.size(); ++at) scenario.spec.members[at].current = &first[at];
    EXPECT_EQ(UniformAssignor().assign(scenario.spec), first) << seed;
  }
}

// Property: `range` assigns contiguous ranges and the same partition numbers of each topic to the same member, with static
// members first, by instance ID. Fails if copartitioned topics are split between members.
TEST(Assignors, range_keeps_topics_copartitioned) {
  const Partitions none;
  AssignmentSpec scenario{.partitions = {{{0, 1}, 3}, {{0, 2}, 3}}, .is_homogeneous = true};
  for (const auto& [id, instance] :
       {std::pair<std::string_view, std::optional<std::string_view>>{"a", std::nullopt}, {"b", "i"}}) {
    scenario.members.push_back({.id = id, .instance_id = instance, .topics = {{0, 1}, {0, 2}}, .current = &none});
  }
  const std::vector<Partitions> targets = RangeAssignor().assign(scenario);
  EXPECT_EQ(targets[0], Partitions({{{0, 1}, PartitionIndex(2)}, {{0, 2}, PartitionIndex(2)}}));
  EXPECT_EQ(targets[1].size(), 4u);
}

}  // namespace
}  // namespace weir::coordinator::consumer
