#include "weir/admin/checks.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "weir/admin/group_changes.h"

namespace weir::admin {
namespace {

// Property: a broker that only a partition names is down, and a lost quorum is an error. Fails if a cluster that omits its fenced
// brokers appears healthy.
TEST(AdminHealth, reports_brokers_that_are_not_listed) {
  const client::Partition partition{PartitionIndex(0),          BrokerId(1),   LeaderEpoch(0),
                                    {BrokerId(1), BrokerId(2)}, {BrokerId(1)}, {}};
  ClusterSnapshot snapshot;
  snapshot.topics = {std::make_shared<const client::Topic>(client::Topic{.name = "t", .partitions = {partition}})};
  snapshot.nodes = nodes_of({{BrokerId(1), {"a", 9092}, {}}}, nullptr, snapshot.topics);
  ASSERT_EQ(snapshot.nodes.size(), 2U);
  EXPECT_EQ(snapshot.nodes[0].leaders, 1U);
  EXPECT_EQ(snapshot.nodes[1].state, NodeState::kDown);
  snapshot.quorum = fail(ErrorCode::kNotController);
  Findings findings;
  check_cluster(snapshot, findings);
  EXPECT_EQ(findings.front().severity, Severity::kError);
  EXPECT_TRUE(std::ranges::any_of(findings, [](const Finding& one) { return one.about == "broker 2"; }));
}

// Property: a topic with one replica is reported as soon as there is a second broker, unless it gets replicas automatically.
TEST(AdminHealth, reports_topics_with_one_replica) {
  const auto warnings = [](std::string name, std::vector<BrokerId> replicas, size_t brokers) {
    const client::Partition partition{PartitionIndex(0), BrokerId(1), LeaderEpoch(0), replicas, replicas, {}};
    Findings findings;
    check_single_replicas({std::make_shared<const client::Topic>(client::Topic{.name = name, .partitions = {partition}})},
                          brokers, findings);
    return findings.size();
  };
  EXPECT_EQ(warnings("t", {BrokerId(1)}, 1), 0U);
  EXPECT_EQ(warnings("t", {BrokerId(1)}, 2), 1U);
  EXPECT_EQ(warnings("t", {BrokerId(1), BrokerId(2)}, 3), 0U);
  EXPECT_EQ(warnings("__transaction_state", {BrokerId(1)}, 2), 0U);
}

// Property: a group is stalled sooner without members, and an unknown lag is reported as such. Fails if it counts as no lag.
TEST(AdminHealth, reports_stalled_and_unknown_groups) {
  const auto finding = [](size_t members, std::optional<int64_t> lag_ms, const std::string& name = "g") {
    Group group{.name = name, .has_members = true, .has_offsets = true};
    group.members.resize(members);
    group.partitions[{"t", PartitionIndex(0)}] = {Offset(1), Offset(0), Offset(5), 4, lag_ms, {}};
    Findings findings;
    check_groups(GroupsSnapshot{{group}, {}, {}}, findings);
    return findings.at(0);
  };
  EXPECT_EQ(finding(0, kEmptyGroupStalledMs).about, "group g");
  EXPECT_EQ(finding(1, kEmptyGroupStalledMs).severity, Severity::kOk);
  EXPECT_EQ(finding(1, kActiveGroupStalledMs).about, "group g");
  EXPECT_EQ(finding(0, kEmptyGroupStalledMs, "weir-sink-" + Uuid{1, 2}.text()).severity, Severity::kOk);
  EXPECT_TRUE(finding(1, std::nullopt).is_unknown);
}

// Property: a new offset lies within the log. Fails if a shift overflows, or a time after the last record does not give the end.
TEST(AdminReset, stays_within_the_log) {
  using enum ResetTarget::Kind;
  const auto offset = [](ResetTarget target, Offset at_time = kNoOffset) {
    return reset_offset(target, {"t", PartitionIndex(0)}, {Offset(15), Offset(10), Offset(20), {}, {}, {}}, at_time)->value();
  };
  EXPECT_EQ(offset({kEarliest}), 10);
  EXPECT_EQ(offset({kOffset, 3}), 10);
  EXPECT_EQ(offset({kShift, -2}), 13);
  EXPECT_EQ(offset({kShift, INT64_MAX}), 20);
  EXPECT_EQ(offset({kTime, 1}), 20);
  EXPECT_EQ(offset({kTime, 1}, Offset(12)), 12);
}

}  // namespace
}  // namespace weir::admin
