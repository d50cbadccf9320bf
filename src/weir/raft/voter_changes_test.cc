// The leader's choice of voters, and its handling of copies of a replica, in simulated time.
#include "weir/raft/voter_changes.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/raft/core_leader.h"
#include "weir/raft/messages.h"
#include "weir/raft/quorum_core.h"

namespace weir::raft {
namespace {

Voter voter_on_disk(int id, uint64_t disk = 0) { return {BrokerId(id), Uuid{7 + disk, static_cast<uint64_t>(id)}, {}}; }

VoterSet first_disks_of(std::initializer_list<int> ids) {
  VoterSet set;
  for (const int id : ids) set = set.with(voter_on_disk(id));
  return set;
}

// Node 1 as the leader, and nodes that fetch and ask to join.
class LeaderAndPeers {
 public:
  explicit LeaderAndPeers(const VoterSet& voters)
      : state({.self = voter_on_disk(1), .incarnation_id = 1}, {.epoch = LeaderEpoch(1)}, LogOutline({}, voters)), leader(state) {
    settle();
  }

  // Registers the brokers with their first disks.
  void set_racks(const std::map<int, std::string>& racks) {
    std::vector<Member> members;
    members.reserve(racks.size());
    for (const auto& [id, rack] : racks) members.push_back({BrokerId(id), rack, {voter_on_disk(id).directory_id}});
    state.members.update(members);
  }

  ErrorCode fetch(const Voter& voter, Incarnation incarnation = {}) {
    const RequestId request = ++requests_;
    leader.on_fetch(request, {.replica = key_of(voter),
                              .epoch = state.election.epoch,
                              .offset = state.log.end(),
                              .last_epoch = state.log.last_epoch(),
                              .high_watermark = state.high_watermark,
                              .incarnation = incarnation});
    return error_of(request);
  }
  ErrorCode request(VoterRequest::Kind kind, const Voter& voter) {
    leader.on_voter_request(++requests_, {kind, voter});
    return error_of(requests_);
  }
  void run(Duration time, const std::vector<Voter>& running) {
    for (const MonoTime end = state.now + time; state.now < end; state.now = state.now + 500ms) {
      for (const Voter& voter : running) fetch(voter);
      for (const Voter& voter : running) request(VoterRequest::Kind::kJoin, voter);
    }
  }
  void append() { state.log.append({state.log.end(), state.log.end() + 1, state.election.epoch, std::nullopt}); }

  CoreState state;
  Leader leader;
  std::vector<VoterSet> changes;

 private:
  Actions settle() {
    state.log.mark_synced(state.log.end());
    leader.tick();
    Actions actions = state.take_actions();
    if (actions.append && !actions.append->leader_change) changes.push_back(state.log.voters());
    return actions;
  }
  ErrorCode error_of(RequestId request) {
    const Actions actions = settle();
    const auto reply = std::ranges::find(actions.reply, request, &Reply::request);
    return reply == actions.reply.end() ? ErrorCode::kNone : reply->response.error;
  }

  RequestId requests_ = 0;
};

// Property: a new disk replaces its voter in two records, ahead of other observers, also in a quorum of five. Fails if the node
// stays an observer, or one record exchanges the directories.
TEST(VoterChanges, a_new_disk_replaces_its_voter) {
  for (const VoterSet& all : {first_disks_of({1, 2, 3}), first_disks_of({1, 2, 3, 4, 5})}) {
    LeaderAndPeers quorum(all);
    quorum.run(10s, {voter_on_disk(6), voter_on_disk(2), voter_on_disk(4), voter_on_disk(3, 1)});
    const VoterSet rest = all.without(BrokerId(3));
    EXPECT_THAT(quorum.changes, testing::ElementsAre(rest, rest.with(voter_on_disk(3, 1))));
  }
}

// Property: a voter keeps its vote while it fetches, or while the ID is registered with its directory.
TEST(VoterChanges, a_node_with_the_same_id_does_not_displace_a_voter) {
  LeaderAndPeers quorum(first_disks_of({1, 2, 3}));
  quorum.run(10s, {voter_on_disk(2), voter_on_disk(3), voter_on_disk(3, 1), voter_on_disk(1, 1)});
  quorum.set_racks({{1, ""}, {2, ""}, {3, ""}});
  quorum.run(10s, {voter_on_disk(2), voter_on_disk(3, 1)});
  EXPECT_THAT(quorum.changes, testing::IsEmpty());
}

// Property: an empty disk does not acknowledge records for the voter with its ID.
TEST(VoterChanges, a_new_disk_does_not_count_for_the_old_one) {
  LeaderAndPeers quorum(first_disks_of({1, 2, 3}));
  quorum.run(10s, {voter_on_disk(3, 1)});
  EXPECT_FALSE(quorum.leader.is_serving());
  EXPECT_TRUE(quorum.leader.quorum_lost());
  EXPECT_THAT(quorum.changes, testing::IsEmpty());
}

// Property: a node of a new rack displaces a voter whose rack has two, through a quorum of four, and the result is stable. Fails
// if the quorum shrinks first, or the displaced node returns.
TEST(VoterChanges, a_later_node_spreads_the_voters_over_racks) {
  LeaderAndPeers quorum(first_disks_of({1, 2, 3}));
  quorum.set_racks({{1, "a"}, {2, "b"}, {3, "a"}, {4, "b"}, {5, "c"}});
  quorum.run(20s, {voter_on_disk(2), voter_on_disk(3), voter_on_disk(4)});
  quorum.run(20s, {voter_on_disk(2), voter_on_disk(4), voter_on_disk(5)});
  EXPECT_THAT(quorum.changes, testing::IsEmpty()) << "node 4 adds no rack, and voter 3 was down when node 5 asked";
  quorum.run(60s, {voter_on_disk(2), voter_on_disk(3), voter_on_disk(4), voter_on_disk(5)});
  EXPECT_THAT(quorum.changes, testing::ElementsAre(first_disks_of({1, 2, 3, 5}), first_disks_of({1, 2, 5})));
}

// Property: the successor of a removed voter comes from the rack with the fewest voters, and an unregistered node is not chosen.
TEST(VoterChanges, a_successor_comes_from_another_rack) {
  LeaderAndPeers quorum(first_disks_of({1, 2, 3}));
  quorum.set_racks({{1, "a"}, {2, "b"}, {3, "c"}, {4, "a"}, {5, "c"}});
  const std::vector<Voter> running = {voter_on_disk(3), voter_on_disk(2), voter_on_disk(4), voter_on_disk(5)};
  quorum.run(2s, running);
  quorum.set_racks({{1, "a"}, {2, "b"}, {4, "a"}, {5, "c"}});
  quorum.request(VoterRequest::Kind::kRemove, voter_on_disk(3));
  quorum.run(20s, running);
  EXPECT_THAT(quorum.changes, testing::ElementsAre(first_disks_of({1, 2}), first_disks_of({1, 2, 5})));

  quorum.set_racks({{1, "a"}, {2, "b"}});
  quorum.request(VoterRequest::Kind::kRemove, voter_on_disk(5));
  quorum.run(20s, running);
  EXPECT_EQ(quorum.state.log.voters(), first_disks_of({1, 2}));
}

// Property: while a voter runs, a copy of its directory acknowledges nothing, cannot change its address, and is rejected, even if
// the copy reached the leader first.
TEST(ReplicaCopies, a_copy_of_a_running_voter_is_rejected) {
  LeaderAndPeers quorum(first_disks_of({1, 2, 3}));
  const auto original = [&] { return quorum.fetch(voter_on_disk(3), {10, 1min + (quorum.state.now - MonoTime())}); };
  const auto copy = [&] { return quorum.fetch(voter_on_disk(3), {11, quorum.state.now - MonoTime()}); };
  copy();
  original();
  for (int i = 0; i < ReplicaTable::kOverlapsMin; ++i) {
    quorum.append();
    EXPECT_EQ(copy(), ErrorCode::kNone);
    EXPECT_LT(quorum.state.high_watermark, quorum.state.log.end());
    EXPECT_EQ(quorum.request(VoterRequest::Kind::kUpdate, voter_on_disk(3)), ErrorCode::kRequestTimedOut);
    quorum.state.now = quorum.state.now + 500ms;
    EXPECT_EQ(original(), ErrorCode::kNone);
    EXPECT_EQ(quorum.state.high_watermark, quorum.state.log.end());
  }
  EXPECT_EQ(copy(), ErrorCode::kDuplicateBrokerRegistration);
  EXPECT_EQ(quorum.fetch(voter_on_disk(1), {12, 1s}), ErrorCode::kDuplicateBrokerRegistration) << "a copy of the leader";
  EXPECT_THAT(quorum.changes, testing::IsEmpty());
}

// Property: a restarted voter reads at once and counts after a second. Fails if delayed requests of the old process get it
// rejected.
TEST(ReplicaCopies, a_restarted_voter_takes_over) {
  LeaderAndPeers quorum(first_disks_of({1, 2, 3}));
  quorum.fetch(voter_on_disk(3), {10, 1min});
  EXPECT_EQ(quorum.fetch(voter_on_disk(3), {11, 0s}), ErrorCode::kNone);
  quorum.state.now = quorum.state.now + 500ms;
  for (int i = 0; i < 10; ++i) quorum.fetch(voter_on_disk(3), {10, 1min});
  EXPECT_EQ(quorum.fetch(voter_on_disk(3), {11, 500ms}), ErrorCode::kNone);
  quorum.append();
  quorum.state.now = quorum.state.now + ReplicaTable::kTakeoverSilence;
  EXPECT_EQ(quorum.fetch(voter_on_disk(3), {11, 1500ms}), ErrorCode::kNone);
  EXPECT_EQ(quorum.state.high_watermark, quorum.state.log.end());
}

// Property: a fetch carries the incarnation, and has Kafka's replica epoch of -1 without one.
TEST(ReplicaCopies, the_incarnation_survives_the_wire) {
  const Sender sender{"cluster", voter_on_disk(3)};
  FetchRequest message{key_of(sender.self), LeaderEpoch(1), Offset(0), LeaderEpoch(0), Offset(0)};
  EXPECT_EQ(to_wire(message, sender).replica_state.replica_epoch, BrokerEpoch(-1));
  EXPECT_EQ(from_wire(to_wire(message, sender)).value().incarnation.id, 0u);
  message.incarnation = {Incarnation::kIdMax, 1234ms};
  const Incarnation received = from_wire(to_wire(message, sender)).value().incarnation;
  EXPECT_EQ(received.id, Incarnation::kIdMax);
  EXPECT_EQ(received.uptime, 1234ms);
}

// Property: a node stops when it is told that it is a copy, or meets the epoch of a recovered quorum. An ordinary later epoch is
// followed, and a new node follows any. Fails if a node with an obsolete log can go on to form a second quorum.
TEST(ReplicaCopies, an_excluded_node_stops) {
  const auto stops = [](int32_t own_epoch, ErrorCode error, int32_t epoch) {
    Core core({.self = voter_on_disk(2)}, {.epoch = LeaderEpoch(own_epoch)}, LogOutline({}, first_disks_of({1, 2, 3})));
    const Send fetch = core.step(Tick(), MonoTime()).send.at(0);
    const CoreResponse response{.error = error, .leader = BrokerId(1), .epoch = LeaderEpoch(epoch)};
    return core.step(ResponseReceived{fetch.call, fetch.to, response}, MonoTime()).failure.has_value();
  };
  EXPECT_TRUE(stops(5, ErrorCode::kDuplicateBrokerRegistration, 5));
  EXPECT_TRUE(stops(5, ErrorCode::kFencedLeaderEpoch, 2 * kEpochJumpMax));
  EXPECT_FALSE(stops(5, ErrorCode::kFencedLeaderEpoch, 900));
  EXPECT_FALSE(stops(0, ErrorCode::kFencedLeaderEpoch, 2 * kEpochJumpMax));
}

}  // namespace
}  // namespace weir::raft
