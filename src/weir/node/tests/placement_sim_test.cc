// Members of a placement group on three simulated nodes.
#include <algorithm>
#include <array>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "weir/node/node_run_test.h"
#include "weir/placement/describe_group.h"
#include "weir/placement/group_member.h"

namespace weir::node {
namespace {

// A member that at once does what its placement says.
struct PlacedProcess {
  PlacedProcess(runtime::Environment env, const std::string& broker, std::string member_name, bool is_broker)
      : name(std::move(member_name)),
        cluster(env, {.bootstrap = {{broker, 9092}}}),
        member(cluster, {.group = "g", .member = name, .members_are_brokers = is_broker}, [this] { report(); }) {
    member.set_units({{.workloads = {"a"}, .objects = {"view"}}, {.workloads = {"b"}}, {.workloads = {"c"}}});
  }

  static Task<void> run(PlacedProcess* self) {
    (void)co_await self->cluster.refresh({}, {});
    co_await self->member.run(self->stop.token());
    co_await self->cluster.shut_down();
    self->has_ended = true;
  }
  void report() {
    placement::Report report{.is_leaving = is_leaving};
    for (const auto& [workload, assigned] : member.placement().workloads) {
      if (assigned.owner == name) report.running[workload] = 1;
      if (std::ranges::count(assigned.standbys, name) > 0) report.standby[workload] = true;
    }
    member.set_report(std::move(report));
  }

  std::string name;
  client::Cluster cluster;
  placement::GroupMember member;
  runtime::StopSource stop;
  bool is_leaving = false;
  bool has_ended = false;
};

// The parameter is the index of the node that fails, so that each of coordinator, controller and group leader does once.
class PlacementSim : public testing::TestWithParam<size_t> {
 protected:
  static constexpr size_t kNodes = 3;

  PlacementSim() : world_(1, {.network = {}, .disk = {}, .log_level = LogLevel::kError}) {}
  static std::string host(size_t index) { return "node" + name(index); }
  static std::string name(size_t index) { return std::to_string(index + 1); }

  void start(bool members_are_brokers) {
    for (size_t i = 0; i < kNodes; ++i) {
      NodeOptions options = node_options({"/data/log"}, BrokerId(static_cast<int32_t>(i) + 1), {host(i), 9092}, {host(i), 9093});
      options.quorum.wants_vote = true;
      if (i > 0) options.join = {{host(0), 9092}};
      options.static_config["offsets.topic.num.partitions"] = "1";
      ASSERT_TRUE(start_node(world_, world_.add_node(host(i)), std::move(options), runs_[i])) << runs_[i].why();
    }
    world_.run_for(10s);  // until all are voters
    for (size_t i = 0; i < kNodes; ++i) {
      world_.add_node("sql" + name(i));
      start_member(i, members_are_brokers);
    }
    ASSERT_TRUE(agree_within(members_are_brokers ? 1s : 2s, kNodes));
    world_.run_for(3s);
  }
  runtime::SimNode& sql_machine(size_t index) { return world_.node(kNodes + index); }
  void start_member(size_t index, bool is_broker) {
    members_[index] = std::make_unique<PlacedProcess>(sql_machine(index).environment(), host(index), name(index), is_broker);
    sql_machine(index).spawn(&PlacedProcess::run, members_[index].get());
  }
  void kill_member(size_t index) {
    world_.crash(sql_machine(index));
    members_[index].reset();
    world_.restart(sql_machine(index));
  }
  void TearDown() override {
    for (size_t i = 0; i < world_.node_count(); ++i) {
      if (i != dead_) world_.crash(world_.node(i));
    }
  }

  size_t survivor(size_t which = 0) const { return (GetParam() + 1 + which) % kNodes; }
  const placement::Placement& placed() const { return members_[survivor()]->member.placement(); }
  bool agree_within(Duration time, size_t member_count) {
    return world_.run_until_true(
        [&] { return placed().members.size() == member_count && placed() == members_[survivor(1)]->member.placement(); }, time);
  }
  void expect_standbys_took_over(const placement::Placement& before) const {
    for (const auto& [workload, assigned] : before.workloads)
      EXPECT_EQ(placed().workloads.at(workload).owner,
                assigned.owner == name(GetParam()) ? assigned.standbys.at(0) : assigned.owner);
  }
  void expect_no_rebalance() {
    world_.run_for(8s);
    const uint64_t generation = members_[survivor()]->member.generation();
    world_.run_for(10s);
    EXPECT_EQ(members_[survivor()]->member.generation(), generation);
    EXPECT_TRUE(members_[survivor()]->member.is_connected());
  }

  std::array<NodeRun, kNodes> runs_;
  runtime::SimWorld world_;
  std::array<std::unique_ptr<PlacedProcess>, kNodes> members_;
  size_t dead_ = SIZE_MAX;
};

// Property: the jobs of a killed node go to their standbys within 1.8 simulated seconds, and the node's SQL process, restarted
// without its broker, stays outside. Fails if the group waits for the session, or keeps rebalancing.
TEST_P(PlacementSim, killed_node) {
  ASSERT_NO_FATAL_FAILURE(start(true));
  const placement::Placement before = placed();
  dead_ = GetParam();
  world_.crash(world_.node(dead_));
  kill_member(dead_);
  const MonoTime killed = world_.now();
  ASSERT_TRUE(agree_within(10s, 2));
  RecordProperty("ms", (world_.now() - killed) / 1ms);
  EXPECT_LE((world_.now() - killed) / 1ms, 1800);
  expect_standbys_took_over(before);
  members_[dead_] = std::make_unique<PlacedProcess>(sql_machine(dead_).environment(), host(survivor()), name(dead_), true);
  sql_machine(dead_).spawn(&PlacedProcess::run, members_[dead_].get());
  expect_no_rebalance();
  EXPECT_EQ(placed().members.size(), 2U);
}

// Property: the jobs of a frozen node move as soon as its broker is fenced, and stay there when it returns. Fails if a request to
// the frozen coordinator is not abandoned, or if the returning owner wins.
TEST_P(PlacementSim, frozen_node) {
  ASSERT_NO_FATAL_FAILURE(start(true));
  const placement::Placement before = placed();
  world_.pause(world_.node(GetParam()), 8s);
  world_.pause(sql_machine(GetParam()), 8s);
  // If the node led the metadata quorum, the time until then depends on the seed of the election.
  const metadata::MetadataService& survivor = runs_[(GetParam() + 1) % kNodes].node->metadata();
  const BrokerId frozen(static_cast<int32_t>(GetParam()) + 1);
  ASSERT_TRUE(world_.run_until_true([&] { return !survivor.image()->is_alive(frozen); }, 6s));
  ASSERT_TRUE(agree_within(1s, 2));
  ASSERT_TRUE(agree_within(30s, 3));
  expect_standbys_took_over(before);
}

// Property: a process that restarts within its session starts a rebalance, and one that dies is replaced when its session ends.
// Fails if the restarted static member resumes its former assignment.
TEST_P(PlacementSim, restarted_process) {
  ASSERT_NO_FATAL_FAILURE(start(false));
  const placement::Placement before = placed();
  kill_member(GetParam());
  start_member(GetParam(), false);
  world_.run_for(500ms);
  expect_standbys_took_over(before);
  kill_member(GetParam());
  EXPECT_TRUE(agree_within(6500ms, 2));
}

// Property: of two processes with one name the older yields until the newer has left; a leaving member hands its jobs over; and
// tools see the placement. Fails if the two fence each other in turn, or if the group waits for a member that has stopped.
TEST_P(PlacementSim, duplicate_name_and_handover) {
  ASSERT_NO_FATAL_FAILURE(start(false));
  const size_t index = GetParam();
  PlacedProcess twin(sql_machine(index).environment(), host(index), name(index), false);
  sql_machine(index).spawn(&PlacedProcess::run, &twin);
  expect_no_rebalance();
  EXPECT_TRUE(members_[index]->member.placement().workloads.empty());
  world_.run_for(1s);  // not at the moment when the older one checks
  twin.stop.request_stop();
  EXPECT_TRUE(agree_within(500ms, 2));
  EXPECT_TRUE(world_.run_until_true([&] { return twin.has_ended; }, 1s));
  EXPECT_TRUE(agree_within(7s, 3));

  PlacedProcess& leaver = *members_[survivor()];
  leaver.is_leaving = true;
  leaver.report();
  world_.run_for(1s);
  for (const auto& [workload, assigned] : placed().workloads) EXPECT_NE(assigned.owner, leaver.name);
  const auto described = world_.run(sql_machine(survivor()), placement::describe_group(leaver.cluster, "g", {}));
  ASSERT_TRUE(described);
  EXPECT_TRUE(described->placement == placed());
  EXPECT_EQ(described->units.at(0).objects.at(0), "view");
  EXPECT_TRUE(described->reports.at(leaver.name).is_leaving);
}

INSTANTIATE_TEST_SUITE_P(EachNode, PlacementSim, testing::Range<size_t>(0, 3));

}  // namespace
}  // namespace weir::node
