// Leader failover and handover, in the model of quorum_model_test.h without random faults.
#include <gtest/gtest.h>

#include "weir/raft/quorum_model_test.h"

namespace weir::raft {
namespace {

constexpr int kHandovers = 100;  // seeds for each test

// The time until a node other than `not_this` leads and commits.
std::optional<Duration> time_to_lead(QuorumModel& model, int not_this, Duration most) {
  const MonoTime begin = model.now();
  while (model.now() - begin <= most) {
    const int leader = model.serving_leader();
    if (leader >= 0 && leader != not_this) return model.now() - begin;
    model.run_until(model.now() + 10ms);
  }
  return std::nullopt;
}

QuorumModel::Settings three_voter_settings(int seed) {
  return {.seed = static_cast<uint64_t>(seed), .nodes = 3, .initial_voters = model_voters({0, 1, 2}), .slow_sync_percent = 0};
}

// Property: after the leader crashes, the others elect a new one: 2 s of fetch timeout, then one election, rarely two. Fails if
// split votes persist.
TEST(QuorumHandover, replaces_a_leader_that_crashed) {
  for (int seed = 1; seed <= kHandovers; ++seed) {
    QuorumModel model(three_voter_settings(seed));
    ASSERT_TRUE(time_to_lead(model, -1, 10s).has_value()) << "seed " << seed;
    const int leader = model.serving_leader();
    model.run_until(model.now() + 1s);
    model.crash(leader);
    EXPECT_TRUE(time_to_lead(model, leader, 8s).has_value()) << "seed " << seed;
    EXPECT_EQ(model.violation(), "") << "seed " << seed;
  }
}

// Property: a resigning leader is replaced without the fetch timeout. Fails if its successor is not notified, or is rejected.
TEST(QuorumHandover, replaces_a_resigning_leader_faster) {
  Duration all{0};
  for (int seed = 1; seed <= kHandovers; ++seed) {
    QuorumModel model(three_voter_settings(seed));
    ASSERT_TRUE(time_to_lead(model, -1, 10s).has_value()) << "seed " << seed;
    const int leader = model.serving_leader();
    model.run_until(model.now() + 1s);
    model.leave(leader);
    const std::optional<Duration> took = time_to_lead(model, leader, 8s);
    ASSERT_TRUE(took.has_value()) << "seed " << seed;
    all += *took;
  }
  EXPECT_LT(all / kHandovers, 1s) << "a follower waits 2 s for an unresponsive leader";
}

// Property: a removed leader leads until its removal has committed, then follows the new leader. Fails if it keeps counting
// itself toward the majority, or no voter takes over.
TEST(QuorumHandover, removes_the_leader) {
  for (int seed = 1; seed <= kHandovers; ++seed) {
    QuorumModel model(three_voter_settings(seed));
    ASSERT_TRUE(time_to_lead(model, -1, 10s).has_value()) << "seed " << seed;
    const int leader = model.serving_leader();
    model.request_voter_change(leader, VoterRequest::Kind::kRemove, leader);
    ASSERT_TRUE(time_to_lead(model, leader, 8s).has_value()) << "seed " << seed;
    model.run_until(model.now() + 3s);
    EXPECT_EQ(model.core(leader).role(), Role::kFollower) << "seed " << seed;
    EXPECT_FALSE(model.core(leader).is_voter()) << "seed " << seed;
    EXPECT_EQ(model.core(model.serving_leader()).log().voters().size(), 2u) << "seed " << seed;
    EXPECT_EQ(model.violation(), "") << "seed " << seed;
  }
}

// Property: a partitioned voter rejoins without ending the leadership. Fails if it bumped its epoch while it was isolated.
TEST(QuorumHandover, keeps_the_leader_when_a_voter_comes_back) {
  for (int seed = 1; seed <= kHandovers; ++seed) {
    QuorumModel model(three_voter_settings(seed));
    ASSERT_TRUE(time_to_lead(model, -1, 10s).has_value()) << "seed " << seed;
    model.run_until(model.now() + 1s);
    const int leader = model.serving_leader();
    const LeaderEpoch epoch = model.core(leader).epoch();
    const int away = (leader + 1) % 3;
    for (int node = 0; node < 3; ++node) {
      model.cut(away, node, true);
      model.cut(node, away, true);
    }
    model.run_until(model.now() + 20s);
    model.heal();
    model.run_until(model.now() + 5s);
    EXPECT_EQ(model.core(leader).role(), Role::kLeader) << "seed " << seed;
    EXPECT_EQ(model.core(leader).epoch(), epoch) << "seed " << seed;
    EXPECT_EQ(model.core(away).role(), Role::kFollower) << "seed " << seed;
  }
}

// Property: a single voter automatically grows to three voters as nodes join. Fails if joining nodes are never considered caught
// up, or growth stops at two.
TEST(QuorumHandover, grows_to_three_voters) {
  for (int seed = 1; seed <= kHandovers; ++seed) {
    QuorumModel model({.seed = static_cast<uint64_t>(seed), .nodes = 4, .initial_voters = model_voters({0}), .auto_join = true});
    model.run_until(MonoTime{} + 10s);
    for (int node = 0; node < 4; ++node) {
      EXPECT_EQ(model.core(node).log().voters().size(), 3u) << "seed " << seed << " node " << node;
      EXPECT_EQ(model.core(node).leader(), BrokerId(1)) << "seed " << seed << " node " << node;
    }
  }
}

}  // namespace
}  // namespace weir::raft
