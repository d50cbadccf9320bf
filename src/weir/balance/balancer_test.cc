// Tests automatic balancing against the controller's decision functions.
#include <cstdlib>

#include "weir/balance/model_test.h"
#include "weir/balance/throttle.h"

namespace weir::balance {
namespace {

using testing::Each;
using testing::IsEmpty;
using testing::Pair;

const metadata::ConfigResource kTopicT{metadata::ConfigResourceType::kTopic, "t"};

Model model_with_new_node() {
  Model model(3);
  model.create("t", 12, 3);
  model.join(4);
  return model;
}

// Property: a new node gets its share in the fewest copies, under a throttle that a later controller removes. Fails if an
// operator's throttle is changed, or if an entry remains.
TEST(Balancer, fills_a_new_node_across_a_failover) {
  Model model = model_with_new_node();
  model.set(kAllBrokers, kRateOptions[0], "7");
  model.set(kTopicT, "follower.replication.throttled.replicas", "0:1");
  const auto before = model.entries();
  model.steps_without_progress(2);
  EXPECT_EQ(model.get(kAllBrokers, kRateOptions[0]), "7");
  EXPECT_EQ(model.get(kAllBrokers, kRateOptions[1]), "52428800");
  EXPECT_THAT(model.get(kTopicT, "follower.replication.throttled.replicas"), testing::ContainsRegex("^0:1,.*:4"));
  model.step(0);
  ASSERT_TRUE(model.settle());
  EXPECT_EQ(model.copies(), 9);
  EXPECT_THAT(model.leader_counts(), Each(Pair(testing::_, 3)));
  EXPECT_EQ(model.entries(), before);
  EXPECT_EQ(model.status(), "balanced");
}

// Property: moves are canceled when their destination fails or balancing is disabled. Fails if the round never ends.
TEST(Balancer, cancels_its_moves) {
  for (const bool is_disabled : {false, true}) {
    Model model = model_with_new_node();
    model.steps_without_progress(2);
    EXPECT_EQ(model.replica_counts()[4], 9);
    if (is_disabled)
      model.set(kAllBrokers, "weir.balance.auto", "false");
    else
      model.fence(4);
    model.steps_without_progress(12);
    EXPECT_EQ(model.replica_counts()[4], 0);
    EXPECT_EQ(model.entries().size(), is_disabled ? 1U : 0U);
    EXPECT_EQ(model.status(), is_disabled ? "" : "idle: node 4 is down");
  }
}

// Property: nothing moves to a cordoned or leaving node, or during an operator's reassignment. Fails if one is ignored.
TEST(Balancer, yields_to_operators) {
  Model model = model_with_new_node();
  model.set(kAllBrokers, fmt::format("{}4", kRemovingPrefix), "true");
  model.join(5, {}, true);
  ASSERT_TRUE(model.settle());
  EXPECT_EQ(model.status(), "idle: node 4 is being removed; node 5 is cordoned");
  model.join(6);
  protocol::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({"t", {{PartitionIndex(0), metadata::brokers_of(metadata::Ids{1, 2, 6})}}});
  model.apply(alter_partition_reassignments(model.context(), request).value().records);
  model.steps_without_progress(9);
  EXPECT_THAT(model.moves, IsEmpty());
  ASSERT_TRUE(model.settle());
  EXPECT_EQ(model.replica_counts()[6], 9);
}

// Property: a node keeps its replicas until it has been down for weir.balance.down.ms. Fails if a restart causes copies.
TEST(Balancer, replaces_a_node_only_after_the_down_time) {
  Model model(4);
  model.create("t", 12, 3);
  model.fence(4);
  model.steps_without_progress(6);
  EXPECT_THAT(model.moves, IsEmpty());
  ASSERT_TRUE(model.settle());
  EXPECT_EQ(model.replica_counts()[4], 0);
}

// Property: a round that makes no progress yields to the replacement of a node. Fails if the replacement waits for it.
TEST(Balancer, interrupts_a_round_for_a_lost_node) {
  Model model = model_with_new_node();
  model.steps_without_progress(2);
  model.fence(3);
  model.steps_without_progress(12);
  EXPECT_EQ(model.status(), "moving partitions: 12 for node_down");
}

// Property: a partition with one replica stays writable while it grows. Fails if min.insync.replicas stays lowered.
TEST(Balancer, adds_replicas_without_suspending_writes) {
  Model model(3);
  model.fixed["min.insync.replicas"] = "2";
  model.create("t", 3, 1);
  model.steps_without_progress(2);
  EXPECT_EQ(model.get(kTopicT, "min.insync.replicas"), "1");
  ASSERT_TRUE(model.settle());
  EXPECT_EQ(model.copies(), 6);
  EXPECT_THAT(model.entries(), IsEmpty());
}

TEST(Balancer, restores_the_options_of_a_topic_while_another_one_stalls) {
  Model model(3);
  model.fixed["min.insync.replicas"] = "2";
  model.create("t", 3, 1);
  model.create("stalled", 1, 1);
  model.steps_without_progress(2);
  ASSERT_EQ(model.get(kTopicT, "min.insync.replicas"), "1");
  model.catch_up("stalled");
  model.step();
  EXPECT_EQ(model.get(kTopicT, "min.insync.replicas"), "");
  EXPECT_NE(model.get(kAllBrokers, "leader.replication.throttled.rate"), "");
  EXPECT_THAT(model.status(), testing::StartsWith("moving partitions: 1 for"));
  ASSERT_TRUE(model.settle());
  EXPECT_THAT(model.entries(), IsEmpty());
}

// Property: later rounds run beside a stalled move, which keeps its options. Fails if a new node has to wait for that move.
TEST(Balancer, continues_beside_a_stalled_move) {
  Model model(3);
  model.fixed["min.insync.replicas"] = "2";
  model.create("t", 1, 1);
  model.create("other", 11, 3);
  model.steps_without_progress(2);
  model.join(4);
  for (int i = 0; i < 25; ++i) {
    model.catch_up("t");
    model.step();
  }
  EXPECT_EQ(model.replica_counts()[4], 9);
  EXPECT_EQ(model.status(), "moving partitions: 1 for replication_factor");
  EXPECT_EQ(model.get(kTopicT, "min.insync.replicas"), "1");
  ASSERT_TRUE(model.settle());
  EXPECT_THAT(model.entries(), IsEmpty());
}

// Property: moves to a dead node delay nothing, and stay throttled. Fails if the next round waits for their cancellation.
TEST(Balancer, continues_beside_moves_to_a_dead_node) {
  Model model = model_with_new_node();
  model.steps_without_progress(2);
  model.fence(4);
  model.join(5);
  model.steps_without_progress(2);
  EXPECT_EQ(model.replica_counts()[4], 9);
  EXPECT_THAT(model.get(kTopicT, "follower.replication.throttled.replicas"), testing::ContainsRegex(":4,.*:5,"));
  ASSERT_TRUE(model.settle());
  EXPECT_THAT(model.entries(), IsEmpty());
}

// Property: overdue moves do not accumulate. Fails if a node that copies nothing gets round after round.
TEST(Balancer, limits_the_moves_to_a_slow_node) {
  Model model(3);
  model.create("t", 120, 3);
  model.join(4);
  model.steps_without_progress(40);
  EXPECT_EQ(model.replica_counts()[4], 50);
}

// Property: a filling disk gives up only what it must. Fails if the lower replica count then attracts the replicas back.
TEST(Balancer, frees_a_filling_disk) {
  Model model(4);
  model.fixed["weir.balance.disk.percent"] = "85";
  model.create("t", 12, 3);
  model.partition_bytes["t"] = 40;
  model.other_bytes[4] = 540;
  ASSERT_TRUE(model.settle());
  EXPECT_EQ(model.copies(), 3);
  EXPECT_EQ(model.disk(BrokerId(4)).used_bytes, 780);
}

size_t rack_count(const Model& model, const std::vector<BrokerId>& replicas) {
  std::set<std::optional<std::string>> racks;
  for (const BrokerId id : replicas) racks.insert(model.image->broker(id)->rack);
  return racks.size();
}

// Property: after any joins, failures, disk usage and controller failovers, the moves end, leave no entry behind, and keep the
// racks. A new controller finds nothing to do. Fails if two goals undo each other.
TEST(Balancer, never_oscillates) {
  const uint64_t seeds = std::getenv("WEIR_LONG") == nullptr ? 30 : 500;
  std::set<MoveReason> reasons;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    SCOPED_TRACE(seed);
    Prng prng(seed);
    const auto pick = [&](int count) { return 1 + static_cast<int>(prng.below(static_cast<uint64_t>(count))); };
    int nodes = 2 + pick(3);
    const int racks = pick(4) - 1;
    Model model(nodes, racks);
    model.fixed["weir.balance.disk.percent"] = "85";
    model.fixed["min.insync.replicas"] = "2";
    for (const char* const name : {"a", "b", "c"}) {
      const int partitions = pick(8);
      model.create(name, partitions, static_cast<int16_t>(pick(3)));
      model.partition_bytes[name] = pick(pick(150));
    }
    for (int i = 0; i < 20; ++i) {
      const int event = pick(12);
      const int node = pick(nodes);
      if (event == 1) model.join(++nodes, racks == 0 ? std::nullopt : std::optional(fmt::format("rack-{}", pick(4))), node == 1);
      if (event == 2 || event == 3) model.fence(node, event == 2);
      if (event == 4) model.other_bytes[node] = pick(800);
      if (event > 7) model.catch_up();
      model.step(pick(12) - 1);
    }
    ASSERT_TRUE(model.settle()) << model.moves.size() << " moves; " << testing::PrintToString(model.entries());
    EXPECT_THAT(model.entries(), IsEmpty());
    for (const Move& move : std::exchange(model.moves, {})) {
      reasons.insert(move.reason);
      EXPECT_GE(move.target.replicas.size(), move.source.size());
      EXPECT_TRUE(move.reason == MoveReason::kNodeDown ||
                  rack_count(model, move.target.replicas) >= rack_count(model, move.source));
    }
    model.step(0);
    ASSERT_TRUE(model.settle());
    EXPECT_THAT(model.moves, IsEmpty());
  }
  EXPECT_EQ(reasons.size(), kReasonNames.size());
}

// Property: growing by a tenth and losing a node copy no more than those nodes hold. With WEIR_LONG, the cluster has 100 nodes
// and 100,000 partitions. Fails if the division into rounds causes further copies.
TEST(Balancer, scales) {
  const bool is_long = std::getenv("WEIR_LONG") != nullptr;
  const int nodes = is_long ? 100 : 20;
  const int partitions = is_long ? 1000 : 50;  // per topic, and per node
  Model model(nodes * 9 / 10);
  for (int i = 0; i < nodes; ++i) model.create(fmt::format("t{}", i), partitions, 3);
  for (int id = nodes * 9 / 10 + 1; id <= nodes; ++id) model.join(id);
  ASSERT_TRUE(model.settle(3));
  EXPECT_THAT(model.replica_counts(), Each(Pair(testing::_, 3 * partitions)));
  EXPECT_THAT(model.leader_counts(), Each(Pair(testing::_, partitions)));
  EXPECT_EQ(model.copies(), 3 * partitions * nodes / 10);
  model.moves.clear();
  model.fixed["weir.balance.down.ms"] = "0";
  model.fence(1);
  ASSERT_TRUE(model.settle(3));
  EXPECT_EQ(model.replica_counts()[1], 0);
  EXPECT_LE(model.copies(), 3 * partitions + nodes);
  EXPECT_THAT(model.entries(), IsEmpty());
}

// Property: malformed entries are ignored. Fails if a client's value reaches the planner.
TEST(Balancer, ignores_malformed_state) {
  for (const char* const value :
       {"", "x", "0 0 0 0", "9 -1 0 0", "9 1 0 0 t", "99999999999999999999 1 1 1", "racks 1", "racks 1,,2 3"}) {
    EXPECT_FALSE(DiskReport::decode(value)) << value;
    EXPECT_FALSE(Move::decode(fmt::format("{}t:0", kMovePrefix), value)) << value;
  }
}

}  // namespace
}  // namespace weir::balance
