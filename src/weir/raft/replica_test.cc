// Real replicas in a simulated world, with disks, a network and crashes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fmt/format.h>

#include "weir/base/prng.h"
#include "weir/protocol/add_raft_voter.h"
#include "weir/protocol/remove_raft_voter.h"
#include "weir/raft/cluster_test.h"

namespace weir::raft {
namespace {

constexpr uint64_t kWorlds = 30;  // seeds with faults

runtime::SimOptions calm() {
  runtime::SimOptions options;
  options.log_level = LogLevel::kError;
  return options;
}

// Property: an observer with one bootstrap address finds the leader, replicates its log, and applies committed records in order.
// It knows the leader's endpoint and never leads. Fails if records do not reach it, or are applied before they commit.
TEST(Replica, observers_follow_a_leader) {
  Cluster cluster(1, calm());
  cluster.add({.id = 1});
  cluster.add({.id = 2, .bootstrap = {1}});
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.ready(1) && cluster.ready(2); }, 5s));
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.append(fmt::format("a{}", i)));
  cluster.add({.id = 3, .bootstrap = {2}});  // its bootstrap node is not the leader
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.ready(3); }, 5s));
  EXPECT_EQ(cluster.recorder(3).values.size(), 20u) << "ready() resolved before the log was read";
  ASSERT_TRUE(cluster.append("last"));
  EXPECT_TRUE(cluster.world.run_until_true([&] { return cluster.recorder(1).values.size() == 21 && cluster.agree(); }, 1s));

  EXPECT_EQ(cluster.leader(), 1);
  for (const int32_t id : {2, 3}) {
    EXPECT_FALSE(cluster.quorum(id)->leads());
    EXPECT_EQ(cluster.quorum(id)->leader_endpoint()->text(), "node1:9093");
    EXPECT_EQ(cluster.quorum(id)->epoch(), cluster.quorum(1)->epoch());
    const auto rejected = cluster.world.run(cluster.machine(id), cluster.quorum(id)->append({to_bytes("no")}));
    EXPECT_EQ(rejected.error().code(), ErrorCode::kNotController);
  }
  const QuorumDescription description = cluster.quorum(1)->describe();
  EXPECT_EQ(description.voters.size(), 1u);
  ASSERT_EQ(description.observers.size(), 2u);
  for (const ReplicaDescription& observer : description.observers) EXPECT_EQ(observer.log_end, cluster.quorum(1)->next_offset());
  for (const int32_t id : {3, 2, 1}) cluster.stop(id);
  EXPECT_THAT(cluster.errors(), testing::IsEmpty());
}

// Starts one voter and two nodes that request to become voters.
std::unique_ptr<Cluster> three_voters(uint64_t seed) {
  auto cluster = std::make_unique<Cluster>(seed, calm());
  cluster->add({.id = 1, .wants_vote = true});
  cluster->add({.id = 2, .bootstrap = {1}, .wants_vote = true});
  cluster->add({.id = 3, .bootstrap = {1}, .wants_vote = true});
  const bool grown = cluster->world.run_until_true(
      [&] { return cluster->quorum(1) != nullptr && cluster->quorum(1)->describe().voters.size() == 3; }, 20s);
  EXPECT_TRUE(grown) << "seed " << seed;
  return cluster;
}

// Appends numbered values and checks that the acknowledged ones survive.
struct Writer {
  explicit Writer(Cluster& cluster) : cluster(cluster) {}
  // Appends `count` values, retrying each until it is acknowledged.
  void write(int count) {
    for (int i = 0; i < count; ++i) {
      const std::string value = fmt::format("v{}", next++);
      for (int attempt = 0; !cluster.append(value); ++attempt) {
        ASSERT_LT(attempt, 200) << value << " was not accepted by any leader, seed " << cluster.world.seed();
        cluster.world.run_for(50ms);
      }
      acknowledged.push_back(value);
    }
  }
  // Tries each value once, for times when there may be no leader.
  void try_to_write(int count) {
    for (int i = 0; i < count; ++i) {
      const std::string value = fmt::format("v{}", next++);
      if (cluster.append(value))
        acknowledged.push_back(value);
      else
        cluster.world.run_for(200ms);
    }
  }
  // A failed attempt may still have committed, so a value may appear twice.
  void check(int32_t id) const {
    const std::vector<std::string>& values = cluster.recorder(id).values;
    size_t at = 0;
    for (const std::string& value : acknowledged) {
      while (at < values.size() && values[at] != value) ++at;
      ASSERT_LT(at, values.size()) << value << " is lost on node " << id << ", seed " << cluster.world.seed();
    }
  }
  Cluster& cluster;
  int next = 0;
  std::vector<std::string> acknowledged;
};

// Property: three voters tolerate the failure of any one. No acknowledged record is lost, and all apply the same records in the
// same order. Fails if a vote, truncation or sync happens out of order.
TEST(Replica, three_voters_tolerate_any_single_failure) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const std::unique_ptr<Cluster> cluster = three_voters(seed);
    Writer writer(*cluster);
    writer.write(5);
    for (int round = 0; round < 6; ++round) {
      const int32_t gone = round % 2 == 0 ? std::max(cluster->leader(), 1) : round / 2 + 1;
      cluster->crash(gone);
      writer.write(5);
      cluster->restart(gone);
      writer.write(2);
    }
    EXPECT_TRUE(cluster->world.run_until_true([&] { return cluster->ready(1) && cluster->ready(2) && cluster->ready(3); }, 10s));
    writer.write(1);
    EXPECT_TRUE(cluster->world.run_until_true([&] { return cluster->agree(); }, 5s)) << "seed " << seed;
    for (const int32_t id : {1, 2, 3}) writer.check(id);
    EXPECT_THAT(cluster->errors(), testing::IsEmpty());
  }
}

runtime::SimOptions faulty(uint64_t seed) {
  Prng choice(seed);
  runtime::SimOptions options = calm();
  options.network.loss_ppm = static_cast<uint32_t>(choice.below(5'000));
  options.network.reset_ppm = static_cast<uint32_t>(choice.below(2'000));
  options.network.silent_crash_percent = 50;
  options.disk.slow_ppm = static_cast<uint32_t>(choice.below(5'000));
  options.disk.slow_max = 1s;
  return options;
}

// One seed of random crashes, pauses and snapshots, with a faulty network and slow disks.
void survive(uint64_t seed) {
  Prng choice(seed);
  Cluster cluster(seed, faulty(seed));
  cluster.add({.id = 1, .wants_vote = true, .retention_bytes = 2'000});
  for (int32_t id = 2; id <= 4; ++id) {
    cluster.add({.id = id, .bootstrap = {1}, .wants_vote = id < 4, .retention_bytes = 2'000});
  }
  Writer writer(cluster);
  for (int round = 0; round < 12; ++round) {
    writer.write(static_cast<int>(choice.below(8)));
    const auto id = static_cast<int32_t>(choice.between(1, 4));
    const Duration when = choice.below(300) * 1ms;
    if (choice.chance(60)) {
      cluster.world.at(when, [&cluster, id] { cluster.crash(id); });
      writer.try_to_write(static_cast<int>(choice.below(16)));
      cluster.world.run_for(when);
      cluster.restart(id);
    } else if (choice.chance(50)) {
      cluster.world.pause(cluster.machine(id), choice.below(4'000) * 1ms);
    } else if (cluster.ready(id)) {
      (void)cluster.snapshot(id);
    }
  }
  const auto all_ready = [&] { return cluster.ready(1) && cluster.ready(2) && cluster.ready(3) && cluster.ready(4); };
  ASSERT_TRUE(cluster.world.run_until_true(all_ready, 30s)) << "seed " << seed;
  writer.write(1);
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.agree(); }, 10s)) << "seed " << seed;
  for (int32_t id = 1; id <= 4; ++id) writer.check(id);
  EXPECT_THAT(cluster.errors(), testing::IsEmpty()) << "seed " << seed;
}

// Property: every acknowledged record ends up on every node in the same order, despite crashes, pauses, delays and message loss.
TEST(Replica, preserves_acknowledged_records) {
  for (uint64_t seed = 1; seed <= kWorlds; ++seed) {
    survive(seed);
    if (testing::Test::HasFailure()) break;
  }
}

// Property: a leader that is stopped hands over well within the fetch timeout. Fails if the voters are not notified, or none
// starts an election immediately.
TEST(Replica, a_leader_that_stops_hands_over) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const std::unique_ptr<Cluster> cluster = three_voters(seed);
    Writer writer(*cluster);
    writer.write(3);
    const int32_t first = cluster->leader();
    const MonoTime before = cluster->world.now();
    cluster->stop(first);
    EXPECT_TRUE(cluster->world.run_until_true([&] { return cluster->leader() != 0; }, 10s));
    EXPECT_LT(cluster->world.now() - before, 1s) << "seed " << seed;
    EXPECT_NE(cluster->leader(), first);
    writer.write(3);
    EXPECT_TRUE(cluster->world.run_until_true([&] { return cluster->agree(); }, 5s));
    for (const int32_t id : {1, 2, 3}) {
      if (id != first) writer.check(id);
    }
  }
}

// Property: a node behind the leader's log start loads its snapshot and continues with the log. Fails if the chunks are assembled
// incorrectly, or records between the snapshot and the log are missing.
TEST(Replica, catches_up_from_a_snapshot) {
  Cluster cluster(7, calm());
  cluster.add({.id = 1, .retention_bytes = 1});
  cluster.add({.id = 2, .bootstrap = {1}});
  Writer writer(cluster);
  writer.write(3);
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.ready(2) && cluster.agree(); }, 5s));
  cluster.stop(2);
  ASSERT_TRUE(cluster.append(std::string(3 << 20, 'x')));  // several chunks
  ASSERT_TRUE(cluster.snapshot(1));
  writer.write(3);
  ASSERT_TRUE(cluster.snapshot(1));
  writer.write(3);
  for (const int32_t id : {2, 3}) {  // one with a log, one without
    if (id == 2)
      cluster.restart(2);
    else
      cluster.add({.id = 3, .bootstrap = {1}});
    ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.ready(id) && cluster.agree(); }, 20s)) << id;
    EXPECT_TRUE(cluster.recorder(id).snapshot.has_value()) << id;
    writer.check(id);
  }
  // The fetched snapshot survives a restart without the leader.
  const std::vector<std::string> values = cluster.recorder(2).values;
  cluster.crash(1);
  cluster.crash(2);
  cluster.restart(2);
  cluster.world.run_for(1s);
  ASSERT_NE(cluster.quorum(2), nullptr);
  EXPECT_TRUE(cluster.recorder(2).snapshot.has_value());
  EXPECT_FALSE(cluster.ready(2)) << "the high watermark is unknown without a leader";
  cluster.restart(1);
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.ready(2); }, 20s));
  EXPECT_EQ(cluster.recorder(2).values, values);
  EXPECT_THAT(cluster.errors(), testing::IsEmpty());
}

std::vector<int32_t> voters_of(Cluster& cluster, int32_t id) {
  std::vector<int32_t> ids;
  for (const Voter& voter : cluster.quorum(id)->describe().voter_set) ids.push_back(voter.id.value());
  std::sort(ids.begin(), ids.end());
  return ids;
}

ErrorCode add_voter(Cluster& cluster, int32_t target, int32_t id) {
  protocol::AddRaftVoterRequest request;
  request.cluster_id.reset();
  request.timeout_ms = 5'000;
  request.voter_id = BrokerId(id);
  request.voter_directory_id = Cluster::directory_of(id);
  request.listeners = {{"CONTROLLER", fmt::format("node{}", id), 9093}};
  return cluster.call(target, request).error_code;
}
ErrorCode remove_voter(Cluster& cluster, int32_t target, int32_t id) {
  protocol::RemoveRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = BrokerId(id);
  request.voter_directory_id = Cluster::directory_of(id);
  return cluster.call(target, request).error_code;
}

// Property: an operator can add and remove voters one at a time, including the leader, and gets a specific error otherwise. Fails
// if a response precedes the commit, or a change stalls the quorum.
TEST(Replica, an_operator_changes_the_voters) {
  Cluster cluster(9, calm());
  cluster.add({.id = 1});
  for (const int32_t id : {2, 3}) cluster.add({.id = id, .bootstrap = {1}});
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.ready(1) && cluster.ready(2) && cluster.ready(3); }, 5s));
  cluster.world.run_for(1s);  // until the leader knows that they are caught up
  EXPECT_EQ(remove_voter(cluster, 1, 1), ErrorCode::kInvalidRequest) << "the last voter";
  EXPECT_EQ(add_voter(cluster, 2, 2), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(add_voter(cluster, 1, 4), ErrorCode::kRequestTimedOut) << "node 4 has never fetched";
  EXPECT_EQ(add_voter(cluster, 1, 2), ErrorCode::kNone);
  EXPECT_EQ(add_voter(cluster, 1, 2), ErrorCode::kDuplicateVoter);
  EXPECT_EQ(add_voter(cluster, 1, 3), ErrorCode::kNone);
  EXPECT_THAT(voters_of(cluster, 1), testing::ElementsAre(1, 2, 3));
  EXPECT_EQ(remove_voter(cluster, 1, 4), ErrorCode::kVoterNotFound);
  EXPECT_EQ(remove_voter(cluster, 1, 1), ErrorCode::kNone);
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.leader() > 1; }, 10s));
  ASSERT_TRUE(cluster.append("after"));
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.agree(); }, 5s)) << "the removed voter continues as an observer";
  EXPECT_THAT(voters_of(cluster, 1), testing::ElementsAre(2, 3));
  EXPECT_THAT(cluster.errors(), testing::IsEmpty());
}

// Property: a voter whose endpoint changes in a restart reports it to the leader, and is reached there when it becomes the
// leader.
TEST(Replica, a_voter_reports_its_new_endpoint) {
  const std::unique_ptr<Cluster> cluster = three_voters(11);
  const int32_t moved = cluster->leader() % 3 + 1;
  cluster->stop(moved);
  cluster->node(moved).port = 19093;
  cluster->restart(moved);
  const auto port_there = [&](int32_t id) {
    const QuorumDescription description = cluster->quorum(id)->describe();
    const auto voter = std::ranges::find(description.voter_set, BrokerId(moved), &Voter::id);
    return voter->endpoints.at(0).port;
  };
  const int32_t leader = cluster->leader();
  EXPECT_TRUE(cluster->world.run_until_true([&] { return port_there(leader) == 19093; }, 5s));
  for (int32_t id = 1; id <= 3; ++id) {
    if (id == moved) continue;
    cluster->stop(id);  // a leader hands over
    EXPECT_TRUE(cluster->world.run_until_true([&] { return cluster->leader() != 0; }, 10s));
    cluster->restart(id);
    EXPECT_TRUE(cluster->world.run_until_true([&] { return cluster->ready(id); }, 10s)) << id;
  }
}

// Property: a leader whose disk fails resigns, and the others take over immediately. Fails if it keeps leading without a log, or
// the others wait for the fetch timeout.
TEST(Replica, a_leader_whose_disk_fails_is_replaced) {
  const std::unique_ptr<Cluster> cluster = three_voters(12);
  Writer writer(*cluster);
  writer.write(3);
  const int32_t broken = cluster->leader();
  cluster->machine(broken).disk().options().sync_error_ppm = 1'000'000;
  EXPECT_FALSE(cluster->append("perhaps"));
  EXPECT_FALSE(cluster->quorum(broken)->leads());
  EXPECT_TRUE(cluster->world.run_until_true([&] { return cluster->leader() != 0; }, 1500ms));
  writer.write(3);
  for (int32_t id = 1; id <= 3; ++id) {
    if (id == broken) continue;
    EXPECT_TRUE(cluster->world.run_until_true([&] { return cluster->recorder(id).values.back() == "v5"; }, 5s));
    writer.check(id);
  }
}

// Property: a voter whose disk is full during an election continues when it has space. Fails if it needs a restart.
TEST(Replica, a_voter_waits_for_space_to_store_its_vote) {
  const std::unique_ptr<Cluster> cluster = three_voters(14);
  Writer writer(*cluster);
  writer.write(3);
  const int32_t gone = cluster->leader();
  uint64_t& capacity = cluster->machine(gone % 3 + 1).disk().options().capacity_bytes;
  const uint64_t ample = std::exchange(capacity, 0);
  cluster->crash(gone);
  cluster->world.run_for(20s);
  EXPECT_EQ(cluster->leader(), 0);
  capacity = ample;
  ASSERT_TRUE(cluster->world.run_until_true([&] { return cluster->leader() != 0; }, 20s));
  writer.write(3);
}

// Property: a node configured to join never forms its own quorum, even if it restarts without a bootstrap address before it has
// found the leader. Fails if one cluster splits into two.
TEST(Replica, a_joining_node_never_forms_its_own_quorum) {
  Cluster cluster(13, calm());
  cluster.add({.id = 2, .bootstrap = {1}});
  cluster.world.run_for(100ms);
  cluster.stop(2);
  cluster.node(2).bootstrap.clear();
  cluster.restart(2);
  cluster.world.run_for(20s);
  EXPECT_EQ(cluster.leader(), 0);
  const auto ready = cluster.world.run(cluster.machine(2),
                                       cluster.quorum(2)->ready({Deadline::at(cluster.machine(2).executor().now() + 1s), {}}));
  EXPECT_THAT(ready.error().message(), testing::HasSubstr("no controller of the metadata quorum is known"));
}

}  // namespace
}  // namespace weir::raft
