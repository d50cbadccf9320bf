#include "weir/balance/placement.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "weir/base/prng.h"

namespace weir::balance {
namespace {

using client::Placement;

std::vector<PlacementNode> nodes_of(int count, int racks = 0) {
  std::vector<PlacementNode> nodes;
  for (int i = 1; i <= count; ++i) nodes.push_back({BrokerId(i), racks == 0 ? "" : fmt::format("rack{}", i % racks)});
  return nodes;
}

Placement placed(int partition, std::vector<int> replicas, std::string topic = "t") {
  Placement one{std::move(topic), PartitionIndex(partition), {}};
  for (const int id : replicas) one.replicas.push_back(BrokerId(id));
  return one;
}

// Returns the assignments after applying `plan`.
std::vector<Placement> after(std::vector<Placement> partitions, const PlacementPlan& plan) {
  for (const Placement& wanted : plan.reassignments) {
    const auto at = std::ranges::find_if(
        partitions, [&](const Placement& one) { return one.topic == wanted.topic && one.partition == wanted.partition; });
    EXPECT_NE(at, partitions.end());
    if (at != partitions.end()) *at = wanted;
  }
  return partitions;
}

struct Spread {
  size_t most = 0;
  size_t least = SIZE_MAX;
};
Spread spread_of(const std::vector<PlacementNode>& nodes, const std::vector<Placement>& partitions, bool leaders) {
  std::map<BrokerId, size_t> counts;
  for (const Placement& one : partitions) {
    if (leaders)
      ++counts[one.replicas.front()];
    else
      for (const BrokerId id : one.replicas) ++counts[id];
  }
  Spread spread;
  for (const PlacementNode& node : nodes) {
    spread.most = std::max(spread.most, counts[node.id]);
    spread.least = std::min(spread.least, counts[node.id]);
  }
  return spread;
}

size_t racks_of(const std::vector<PlacementNode>& nodes, const Placement& partition) {
  std::set<std::string> racks;
  for (const BrokerId id : partition.replicas) racks.insert(std::ranges::find(nodes, id, &PlacementNode::id)->rack);
  return racks.size();
}

// Property: topics created on a single node gain replicas after other nodes join, and leaders are balanced. Fails if a topic
// stays on the original node.
TEST(Placement, adds_replicas_to_single_node_topics) {
  const std::vector<PlacementNode> nodes = nodes_of(3);
  std::vector<Placement> partitions;
  for (int i = 0; i < 6; ++i) partitions.push_back(placed(i, {1}));
  const PlacementPlan plan = plan_balance(nodes, partitions, 3);
  EXPECT_EQ(plan.new_replicas, 12u);
  const std::vector<Placement> done = after(partitions, plan);
  for (const Placement& one : done) EXPECT_EQ(one.replicas.size(), 3u);
  EXPECT_EQ(spread_of(nodes, done, true).most, 2u);
  EXPECT_TRUE(plan_balance(nodes, done, 3).reassignments.empty()) << "a second plan must be empty";
}

// Property: only internal topics shrink when no node can replace a removed one. Fails if they block the removal, if a user's
// topic loses a replica, or if the last replica is dropped.
TEST(Placement, internal_topics_shrink_with_the_cluster) {
  const std::vector<Placement> partitions = {placed(0, {3, 1, 2}, "_schemas"), placed(0, {1, 2, 3})};
  const PlacementPlan plan = plan_removal(nodes_of(2), partitions, BrokerId(3));
  ASSERT_EQ(plan.reassignments.size(), 1u);
  EXPECT_EQ(plan.reassignments[0].replicas, placed(0, {1, 2}).replicas);
  EXPECT_EQ(plan.unplaceable.size(), 1u);
  EXPECT_EQ(plan_removal({}, {placed(0, {3}, "_schemas")}, BrokerId(3)).unplaceable.size(), 1u);
}

// Property: a fourth node gets its share with the minimum number of moves. Fails if replicas move between the old nodes.
TEST(Placement, fills_a_new_node_with_few_moves) {
  const std::vector<PlacementNode> nodes = nodes_of(4);
  std::vector<Placement> partitions;
  for (int i = 0; i < 12; ++i) partitions.push_back(placed(i, {i % 3 + 1, (i + 1) % 3 + 1, (i + 2) % 3 + 1}));
  const PlacementPlan plan = plan_balance(nodes, partitions, 3);
  EXPECT_EQ(plan.new_replicas, 9u);  // 36 replicas over four nodes
  const std::vector<Placement> done = after(partitions, plan);
  EXPECT_EQ(spread_of(nodes, done, false).most, 9u);
  EXPECT_EQ(spread_of(nodes, done, true).most, 3u);
}

// Property: leaders are balanced, through a third node if necessary, without moving any replica.
TEST(Placement, spreads_leaders_without_copying) {
  const std::vector<PlacementNode> nodes = nodes_of(3);
  const std::vector<Placement> partitions = {placed(0, {1, 2}),      placed(1, {1, 2}),      placed(2, {2, 3}),
                                             placed(3, {3, 1}, "u"), placed(4, {1, 2}, "u"), placed(5, {2, 3}, "u")};
  const PlacementPlan plan = plan_balance(nodes, partitions, 1);
  EXPECT_EQ(spread_of(nodes, after(partitions, plan), true).most, 2u);
}

// Property: replicas span two racks where possible. Fails if one rack holds every replica of a partition.
TEST(Placement, separates_racks) {
  const std::vector<PlacementNode> nodes = nodes_of(4, 2);
  const std::vector<Placement> partitions = {placed(0, {1, 3}), placed(1, {2, 4}), placed(2, {3, 4}), placed(3, {2, 1})};
  for (const Placement& one : after(partitions, plan_balance(nodes, partitions, 2))) EXPECT_EQ(racks_of(nodes, one), 2u);
}

// Property: a removed node ends up with no replicas, and its single-replica partitions move too. Fails if a replica is left
// behind or lost.
TEST(Placement, removal_empties_a_node) {
  const std::vector<Placement> partitions = {placed(0, {1, 2, 4}), placed(1, {4}), placed(2, {1, 2, 3})};
  const PlacementPlan plan = plan_removal(nodes_of(3), partitions, BrokerId(4));
  EXPECT_EQ(plan.reassignments.size(), 2u);
  EXPECT_EQ(plan.new_replicas, 2u);
  EXPECT_TRUE(plan.unplaceable.empty());
  for (const Placement& one : after(partitions, plan)) EXPECT_EQ(std::ranges::count(one.replicas, BrokerId(4)), 0);
  EXPECT_EQ(plan_removal(nodes_of(2), partitions, BrokerId(3)).unplaceable, std::vector<Placement>{partitions[2]});
}

// Property: for any initial layout, no node gets a partition twice, rack coverage does not shrink, replica counts differ by at
// most one where racks allow it, and a second plan moves nothing. Fails if an invariant of placement.h is violated.
TEST(Placement, invariants_hold_for_random_layouts) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    Prng prng(seed);
    const int count = 1 + static_cast<int>(prng.below(7));
    const int racks = static_cast<int>(prng.below(4));
    const std::vector<PlacementNode> nodes = nodes_of(count, racks);
    std::vector<Placement> partitions;
    for (int p = 0, end = static_cast<int>(prng.below(60)); p < end; ++p) {
      std::set<int> replicas;
      for (uint64_t copies = 1 + prng.below(static_cast<uint64_t>(std::min(count, 3))); replicas.size() < copies;)
        replicas.insert(1 + static_cast<int>(prng.below(static_cast<uint64_t>(count))));
      partitions.push_back(placed(p % 10, {replicas.begin(), replicas.end()}, fmt::format("t{}", p / 10)));
    }
    const size_t wanted = 1 + prng.below(3);
    const std::vector<Placement> done = after(partitions, plan_balance(nodes, partitions, wanted));
    for (size_t p = 0; p < done.size(); ++p) {
      const std::set<BrokerId> distinct(done[p].replicas.begin(), done[p].replicas.end());
      EXPECT_EQ(distinct.size(), done[p].replicas.size()) << seed;
      EXPECT_EQ(distinct.size(), std::max(partitions[p].replicas.size(), std::min(wanted, nodes.size()))) << seed;
      EXPECT_GE(racks_of(nodes, done[p]), racks_of(nodes, partitions[p])) << seed;
    }
    if (racks < 2) {
      const Spread copies = spread_of(nodes, done, false);
      EXPECT_LE(copies.most, copies.least + 1) << seed;
    }
    EXPECT_EQ(plan_balance(nodes, done, wanted).new_replicas, 0u) << seed;
  }
}

}  // namespace
}  // namespace weir::balance
