// Real drivers in one simulated world: disks, network, crashes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fmt/format.h>

#include "weir/base/prng.h"
#include "weir/protocol/add_raft_voter.h"
#include "weir/protocol/remove_raft_voter.h"
#include "weir/raft/cluster_test.h"

namespace weir::raft {
namespace {

constexpr uint64_t kWorlds = 30;  // of worlds with faults

runtime::SimOptions calm() {
  runtime::SimOptions options;
  options.log_level = LogLevel::kError;
  return options;
}

// Property: nodes that are given one address find the leader, copy its log and hand over what is committed, in order; they know
// where the leader is and lead nothing. Fails when records do not reach them, or before they are committed.
TEST(Replica, observers_follow_a_leader) {
  Cluster cluster(1, calm());
  cluster.add({.id = 1});
  cluster.add({.id = 2, .bootstrap = {1}});
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.ready(1) && cluster.ready(2); }, 5s));
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.append(fmt::format("a{}", i)));
  cluster.add({.id = 3, .bootstrap = {2}});  // whom it asks does not lead
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.ready(3); }, 5s));
  EXPECT_EQ(cluster.recorder(3).values.size(), 20u) << "ready() came before the log was read";
  ASSERT_TRUE(cluster.append("last"));
  EXPECT_TRUE(cluster.world.run_until_true([&] { return cluster.recorder(1).values.size() == 21 && cluster.agree(); }, 1s));

  EXPECT_EQ(cluster.leader(), 1);
  for (const int32_t id : {2, 3}) {
    EXPECT_FALSE(cluster.quorum(id)->leads());
    EXPECT_EQ(cluster.quorum(id)->leader_endpoint()->text(), "node1:9093");
    EXPECT_EQ(cluster.quorum(id)->epoch(), cluster.quorum(1)->epoch());
    const auto refused = cluster.world.run(cluster.machine(id), cluster.quorum(id)->append({to_bytes("no")}));
    EXPECT_EQ(refused.error().code(), ErrorCode::kNotController);
  }
  const QuorumDescription description = cluster.quorum(1)->describe();
  EXPECT_EQ(description.voters.size(), 1u);
  ASSERT_EQ(description.observers.size(), 2u);
  for (const ReplicaDescription& observer : description.observers) EXPECT_EQ(observer.log_end, cluster.quorum(1)->next_offset());
  for (const int32_t id : {3, 2, 1}) cluster.stop(id);
  EXPECT_THAT(cluster.errors(), testing::IsEmpty());
}

// One node, and two that ask it for a vote each.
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

// Values numbered in the order in which they were asked for; what was acknowledged must stay.
struct Writer {
  explicit Writer(Cluster& cluster) : cluster(cluster) {}
  // So many values, each until it is acknowledged.
  void write(int count) {
    for (int i = 0; i < count; ++i) {
      const std::string value = fmt::format("v{}", next++);
      for (int attempt = 0; !cluster.append(value); ++attempt) {
        ASSERT_LT(attempt, 200) << value << " finds no leader that takes it, seed " << cluster.world.seed();
        cluster.world.run_for(50ms);
      }
      acknowledged.push_back(value);
    }
  }
  // The same while nobody may lead.
  void try_to_write(int count) {
    for (int i = 0; i < count; ++i) {
      const std::string value = fmt::format("v{}", next++);
      if (cluster.append(value))
        acknowledged.push_back(value);
      else
        cluster.world.run_for(200ms);
    }
  }
  // An attempt that failed may have been committed too, so a value may be there twice.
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

// Property: three voters lose any one of them, leader or not, and go on; nothing that was acknowledged is lost, and all hand over
// the same records in the same order. Fails when a vote, a cut or a sync comes in the wrong order.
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

// One seed of crashes, pauses and snapshots at any moment, with a network and disks that are no better.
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

// Property: what was acknowledged is on every node in the end, in one order, whatever crashes, stands still, is slow or gets
// lost.
TEST(Replica, preserves_acknowledged_records) {
  for (uint64_t seed = 1; seed <= kWorlds; ++seed) {
    survive(seed);
    if (testing::Test::HasFailure()) break;
  }
}

// Property: a leader that is stopped hands over: the next one serves well before anybody could miss the old one. Fails when the
// voters are not told, or nobody stands at once.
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

// Property: who is behind the start of the leader's log begins with its snapshot, and goes on with the log. Fails when pieces are
// put together wrongly, or records between the two are missing.
TEST(Replica, catches_up_from_a_snapshot) {
  Cluster cluster(7, calm());
  cluster.add({.id = 1, .retention_bytes = 1});
  cluster.add({.id = 2, .bootstrap = {1}});
  Writer writer(cluster);
  writer.write(3);
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.ready(2) && cluster.agree(); }, 5s));
  cluster.stop(2);
  ASSERT_TRUE(cluster.append(std::string(3 << 20, 'x')));  // several pieces
  ASSERT_TRUE(cluster.snapshot(1));
  writer.write(3);
  ASSERT_TRUE(cluster.snapshot(1));
  writer.write(3);
  for (const int32_t id : {2, 3}) {  // one that has a log, one that has none
    if (id == 2)
      cluster.restart(2);
    else
      cluster.add({.id = 3, .bootstrap = {1}});
    ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.ready(id) && cluster.agree(); }, 20s)) << id;
    EXPECT_TRUE(cluster.recorder(id).snapshot.has_value()) << id;
    writer.check(id);
  }
  // What was fetched is there after a start without the leader.
  const std::vector<std::string> values = cluster.recorder(2).values;
  cluster.crash(1);
  cluster.crash(2);
  cluster.restart(2);
  cluster.world.run_for(1s);
  ASSERT_NE(cluster.quorum(2), nullptr);
  EXPECT_TRUE(cluster.recorder(2).snapshot.has_value());
  EXPECT_FALSE(cluster.ready(2)) << "nobody can say what is committed";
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

ErrorCode add_voter(Cluster& cluster, int32_t asked, int32_t id) {
  protocol::AddRaftVoterRequest request;
  request.cluster_id.reset();
  request.timeout_ms = 5'000;
  request.voter_id = BrokerId(id);
  request.voter_directory_id = Cluster::directory_of(id);
  request.listeners = {{"CONTROLLER", fmt::format("node{}", id), 9093}};
  return cluster.call(asked, request).error_code;
}
ErrorCode remove_voter(Cluster& cluster, int32_t asked, int32_t id) {
  protocol::RemoveRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = BrokerId(id);
  request.voter_directory_id = Cluster::directory_of(id);
  return cluster.call(asked, request).error_code;
}

// Property: an operator adds and removes voters one by one, the leader too, and is told why not. Fails when an answer comes
// before the change is committed, or the quorum stops at one.
TEST(Replica, an_operator_changes_the_voters) {
  Cluster cluster(9, calm());
  cluster.add({.id = 1});
  for (const int32_t id : {2, 3}) cluster.add({.id = id, .bootstrap = {1}});
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.ready(1) && cluster.ready(2) && cluster.ready(3); }, 5s));
  cluster.world.run_for(1s);  // the leader must know that they have everything
  EXPECT_EQ(remove_voter(cluster, 1, 1), ErrorCode::kInvalidRequest) << "the last one";
  EXPECT_EQ(add_voter(cluster, 2, 2), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(add_voter(cluster, 1, 4), ErrorCode::kRequestTimedOut) << "nobody has seen it";
  EXPECT_EQ(add_voter(cluster, 1, 2), ErrorCode::kNone);
  EXPECT_EQ(add_voter(cluster, 1, 2), ErrorCode::kDuplicateVoter);
  EXPECT_EQ(add_voter(cluster, 1, 3), ErrorCode::kNone);
  EXPECT_THAT(voters_of(cluster, 1), testing::ElementsAre(1, 2, 3));
  EXPECT_EQ(remove_voter(cluster, 1, 4), ErrorCode::kVoterNotFound);
  EXPECT_EQ(remove_voter(cluster, 1, 1), ErrorCode::kNone);
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.leader() > 1; }, 10s));
  ASSERT_TRUE(cluster.append("after"));
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.agree(); }, 5s)) << "who was removed goes on following";
  EXPECT_THAT(voters_of(cluster, 1), testing::ElementsAre(2, 3));
  EXPECT_THAT(cluster.errors(), testing::IsEmpty());
}

// Property: a voter that is reached elsewhere after a restart tells the leader, and is found there when it leads itself.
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

// Property: a leader whose disk fails decides nothing more and says so; the others go on at once. Fails when it goes on leading
// without a log, or the others wait for its silence.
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

// Property: a node that was to join never begins a quorum of its own, also when it is started again without an address before it
// has found anybody. Fails when two clusters come of one.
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
