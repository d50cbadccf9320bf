// Tests of a single core, driven event by event. quorum_schedules_test.cc tests whole quorums.
#include "weir/raft/quorum_core.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::raft {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

Voter voter(int id) { return {BrokerId(id), Uuid{7, static_cast<uint64_t>(id)}, {}}; }
VoterSet voters(std::initializer_list<int> ids) {
  VoterSet set;
  for (const int id : ids) set = set.with(voter(id));
  return set;
}

// A log with one batch per epoch, ending at the given offsets.
LogOutline log_of(VoterSet set, std::initializer_list<EpochEnd> ends) {
  LogOutline log({}, std::move(set));
  for (const EpochEnd& one : ends) log.append({log.end(), one.end, one.epoch, std::nullopt});
  log.mark_synced(log.end());
  return log;
}

// The core of node 1. The test decides when its writes complete.
class OneCore {
 public:
  explicit OneCore(LogOutline log, ElectionState election = {}, bool controller = true, int16_t kraft_version = kKraftVersionMax)
      : core({.self = voter(1), .controller = controller, .kraft_version = kraft_version, .seed = 5}, std::move(election),
             std::move(log)) {}

  Actions step(const Event& event) { return core.step(event, now); }
  Actions pass(Duration time) {
    now = now + time;
    return step(Tick());
  }
  Actions receive(Request message) { return step(RequestReceived{++request, std::move(message)}); }
  Actions respond(const Send& send, CoreResponse response) {
    return step(ResponseReceived{send.call, send.to, std::move(response)});
  }
  // Ticks until a request of type `Kind` is sent, completing saves immediately.
  template <typename Kind>
  std::vector<Send> wait_for() {
    for (int i = 0; i < 1000; ++i) {
      now = std::max(now, core.wake_at());
      Actions actions = step(Tick());
      if (actions.save) actions = step(ElectionStateSaved());
      if (!actions.send.empty() && std::holds_alternative<Kind>(actions.send[0].message)) return actions.send;
    }
    return {};
  }
  // Wins an election among three voters with the vote of node 2.
  Actions win() {
    const std::vector<Send> pre_votes = wait_for<VoteRequest>();
    Actions actions = respond(pre_votes.at(0), {.epoch = core.epoch(), .vote_granted = true});
    EXPECT_TRUE(actions.save.has_value());
    EXPECT_THAT(actions.send, IsEmpty()) << "votes were requested before the candidacy was on disk";
    actions = step(ElectionStateSaved());
    actions = respond(actions.send.at(0), {.epoch = core.epoch(), .vote_granted = true});
    EXPECT_EQ(core.role(), Role::kLeader);
    const ControlAppend opening = actions.append.value();
    EXPECT_TRUE(opening.leader_change);
    step(ElectionStateSaved());
    return actions;
  }
  FetchRequest fetch_of(int id, Offset offset, LeaderEpoch last_epoch) const {
    return {{BrokerId(id), voter(id).directory_id}, core.epoch(), offset, last_epoch, core.high_watermark()};
  }

  MonoTime now{1'000'000'000};
  RequestId request = 0;
  Core core;
};

// Property: a sole voter writes its vote and the result at once, in an epoch above all that it has seen, and commits when the
// first record of that epoch is on disk. Fails if an epoch is reused, or the node waits for others.
TEST(QuorumCore, a_single_voter_leads_immediately) {
  for (const int voted_epoch : {0, 3, 9}) {
    OneCore one(log_of(voters({1}), {{LeaderEpoch(5), Offset(40)}}), {.epoch = LeaderEpoch(voted_epoch)});
    Actions actions = one.step(Tick());
    ASSERT_TRUE(actions.save.has_value());
    EXPECT_EQ(actions.save->epoch, LeaderEpoch(std::max(voted_epoch, 5) + 1));
    EXPECT_EQ(actions.save->leader, BrokerId(1));
    EXPECT_EQ(actions.save->voted, kNoBroker);
    EXPECT_FALSE(actions.append.has_value()) << "an epoch is written before it is saved";

    actions = one.step(ElectionStateSaved());
    EXPECT_FALSE(actions.save.has_value());
    ASSERT_TRUE(actions.append.has_value());
    EXPECT_TRUE(actions.append->leader_change);
    EXPECT_EQ(actions.append->batch.voters, voters({1})) << "the log records the voter set";
    EXPECT_FALSE(one.core.is_serving());
    EXPECT_FALSE(one.step(Synced{Offset(40)}).commit.has_value()) << "records of older epochs do not commit on their own";
    EXPECT_EQ(one.step(Synced{one.core.log().end()}).commit, one.core.log().end());
    EXPECT_TRUE(one.core.is_serving());
    EXPECT_EQ(one.core.wake_at(), kFarFuture) << "a quorum of one has nothing to wait for";
  }
}

// Property: a sole voter with a stalled disk becomes the leader when the write completes, however late, and can shut down before
// then. Fails if it abandons its own election.
TEST(QuorumCore, a_single_voter_leads_after_a_slow_save) {
  OneCore one(log_of(voters({1}), {{LeaderEpoch(5), Offset(40)}}), {.epoch = LeaderEpoch(3)});
  ASSERT_TRUE(one.step(Tick()).save.has_value());
  for (int i = 0; i < 20; ++i) {
    one.now = std::max(one.now, one.core.wake_at()) + 1s;
    EXPECT_FALSE(one.step(Tick()).save.has_value()) << "no new epoch while the write is in progress";
    EXPECT_GT(one.core.wake_at(), one.now);
  }
  EXPECT_TRUE(one.step(ElectionStateSaved()).append.has_value());
  EXPECT_EQ(one.core.role(), Role::kLeader);
  OneCore leaving(log_of(voters({1}), {{LeaderEpoch(5), Offset(40)}}), {.epoch = LeaderEpoch(3)});
  ASSERT_TRUE(leaving.step(Tick()).save.has_value());
  leaving.now = leaving.now + 1min;
  EXPECT_FALSE(leaving.step(ShutdownRequested()).append.has_value());
}

// Property: a vote is on disk before it is sent, and an epoch gets one vote. Fails if a crash could make a node vote twice.
TEST(QuorumCore, votes_once_and_after_the_save) {
  OneCore one(log_of(voters({1, 2, 3}), {{LeaderEpoch(2), Offset(10)}}), {.epoch = LeaderEpoch(2)});
  one.step(Tick());
  const auto message = [](int id, int epoch) {
    return VoteRequest{{BrokerId(id), voter(id).directory_id}, LeaderEpoch(epoch), LeaderEpoch(2), Offset(10)};
  };
  Actions actions = one.receive(message(2, 3));
  ASSERT_TRUE(actions.save.has_value());
  EXPECT_EQ(actions.save->voted, BrokerId(2));
  EXPECT_THAT(actions.reply, IsEmpty());
  actions = one.step(ElectionStateSaved());
  ASSERT_THAT(actions.reply, SizeIs(1));
  EXPECT_TRUE(actions.reply[0].response.vote_granted);

  EXPECT_FALSE(one.receive(message(3, 3)).reply.at(0).response.vote_granted) << "a second vote in the epoch";
  EXPECT_TRUE(one.receive(message(2, 3)).reply.at(0).response.vote_granted) << "the same vote, requested again";
  const CoreResponse old = one.receive(message(3, 2)).reply.at(0).response;
  EXPECT_EQ(old.error, ErrorCode::kFencedLeaderEpoch);
  EXPECT_FALSE(old.vote_granted);
}

// Property: an implausibly high epoch is ignored. Fails if one corrupt message can exhaust the epochs.
TEST(QuorumCore, ignores_an_implausible_epoch) {
  OneCore one(log_of(voters({1, 2, 3}), {{LeaderEpoch(2), Offset(10)}}), {.epoch = LeaderEpoch(2)});
  one.step(Tick());
  for (const bool pre_vote : {false, true}) {
    const VoteRequest message{{BrokerId(2), {}}, LeaderEpoch(INT32_MAX), LeaderEpoch(2), Offset(10), pre_vote};
    EXPECT_EQ(one.receive(message).reply.at(0).response.error, ErrorCode::kUnknownLeaderEpoch);
    EXPECT_EQ(one.core.epoch(), LeaderEpoch(2));
  }
}

// Property: votes and pre-votes go only to logs that are at least as up to date. Fails if a log that lacks records can win.
TEST(QuorumCore, votes_only_for_up_to_date_logs) {
  struct Row {
    int last_epoch;
    int end;
    bool granted;
  };
  for (const Row row : {Row{2, 10, true}, Row{2, 11, true}, Row{3, 1, true}, Row{2, 9, false}, Row{1, 50, false}}) {
    for (const bool pre_vote : {false, true}) {
      OneCore one(log_of(voters({1, 2, 3}), {{LeaderEpoch(2), Offset(10)}}), {.epoch = LeaderEpoch(5)});
      one.step(Tick());
      one.receive(VoteRequest{{BrokerId(2), {}}, LeaderEpoch(6), LeaderEpoch(row.last_epoch), Offset(row.end), pre_vote});
      const Actions actions = one.step(ElectionStateSaved());
      ASSERT_THAT(actions.reply, SizeIs(1));
      EXPECT_EQ(actions.reply[0].response.vote_granted, row.granted) << row.last_epoch << " " << row.end << " " << pre_vote;
    }
  }
}

// Property: a node in contact with its leader rejects pre-votes, so a partitioned node cannot bump the epoch. Fails if one faulty
// link ends a leadership.
TEST(QuorumCore, rejects_pre_votes_while_it_has_a_leader) {
  OneCore one(log_of(voters({1, 2, 3}), {{LeaderEpoch(2), Offset(10)}}), {.epoch = LeaderEpoch(2), .leader = BrokerId(2)});
  const std::vector<Send> fetch = one.step(Tick()).send;
  ASSERT_THAT(fetch, SizeIs(1));
  EXPECT_EQ(fetch[0].to, BrokerId(2));
  const VoteRequest pre_vote_request{{BrokerId(3), {}}, LeaderEpoch(2), LeaderEpoch(2), Offset(10), true};
  EXPECT_TRUE(one.receive(pre_vote_request).reply.at(0).response.vote_granted) << "no contact with the leader yet";
  one.respond(fetch[0], {.leader = BrokerId(2), .epoch = LeaderEpoch(2), .fetch = FetchResult{.high_watermark = Offset(4)}});
  EXPECT_EQ(one.core.high_watermark(), Offset(4));
  EXPECT_FALSE(one.receive(pre_vote_request).reply.at(0).response.vote_granted);
  EXPECT_EQ(one.core.epoch(), LeaderEpoch(2));

  // After the fetch timeout of two seconds, it starts its own pre-vote.
  one.wait_for<VoteRequest>();
  EXPECT_EQ(one.core.role(), Role::kProspective);
  EXPECT_EQ(one.core.epoch(), LeaderEpoch(2));
}

// Property: the leader counts its own synced offset and the followers' fetch offsets, and commits nothing before a record of its
// own epoch. Fails if a power failure could lose committed records.
TEST(QuorumCore, commits_records_synced_by_a_majority) {
  OneCore one(log_of(voters({1, 2, 3}), {{LeaderEpoch(2), Offset(10)}}), {.epoch = LeaderEpoch(2)});
  one.win();
  const Offset opened = one.core.log().end();
  EXPECT_FALSE(one.receive(one.fetch_of(2, Offset(10), LeaderEpoch(2))).commit.has_value()) << "only records of an older epoch";
  EXPECT_FALSE(one.receive(one.fetch_of(2, opened, one.core.epoch())).commit.has_value()) << "one disk is not a majority";
  EXPECT_EQ(one.step(Synced{opened}).commit, opened);

  one.step(Appended{opened + 5});
  one.receive(one.fetch_of(2, opened + 5, one.core.epoch()));
  EXPECT_EQ(one.core.high_watermark(), opened);
  EXPECT_EQ(one.receive(one.fetch_of(3, opened + 3, one.core.epoch())).commit, opened + 3)
      << "two others have it, without the leader";
}

// Property: a replica with a diverging log gets the diverging epoch and its progress is ignored; a replica behind the log start
// gets the snapshot. Fails if diverging records count as replicated.
TEST(QuorumCore, returns_the_divergence_point_or_a_snapshot) {
  OneCore one(log_of(voters({1, 2, 3}), {{LeaderEpoch(2), Offset(10)}, {LeaderEpoch(4), Offset(20)}}), {.epoch = LeaderEpoch(4)});
  one.win();
  const Offset end = one.core.log().end();
  one.step(Synced{end});
  const auto reported = [&](int offset, int last_epoch) {
    return one.receive(one.fetch_of(2, Offset(offset), LeaderEpoch(last_epoch))).reply.at(0).response.fetch.value();
  };
  EXPECT_EQ(reported(15, 3).diverging, (EpochEnd{LeaderEpoch(2), Offset(10)}));
  EXPECT_EQ(reported(12, 2).diverging, (EpochEnd{LeaderEpoch(2), Offset(10)}));
  EXPECT_EQ(reported(99, 4).diverging, (EpochEnd{LeaderEpoch(4), Offset(20)}));
  EXPECT_EQ(one.core.high_watermark(), Offset(0));
  EXPECT_FALSE(reported(15, 4).diverging.has_value());

  one.receive(one.fetch_of(2, end, one.core.epoch()));
  const SnapshotId snapshot{Offset(15), LeaderEpoch(4)};
  one.step(SnapshotsChanged{snapshot, snapshot});
  EXPECT_EQ(reported(0, 0).snapshot, snapshot);
  EXPECT_EQ(reported(10, 2).snapshot, snapshot);
  EXPECT_FALSE(reported(15, 4).snapshot.has_value());
}

// Property: a follower truncates at the divergence point, even for an epoch that it does not have, and never below the high
// watermark. Fails if diverging records remain, or committed ones are removed.
TEST(QuorumCore, truncates_a_diverging_log) {
  struct Row {
    EpochEnd reported;
    std::optional<Offset> cut;
  };
  for (const Row& row : {Row{{LeaderEpoch(4), Offset(15)}, Offset(15)}, Row{{LeaderEpoch(2), Offset(30)}, Offset(10)},
                         Row{{LeaderEpoch(3), Offset(12)}, Offset(10)}, Row{{LeaderEpoch(1), Offset(5)}, std::nullopt}}) {
    OneCore one(log_of(voters({1, 2, 3}), {{LeaderEpoch(2), Offset(10)}, {LeaderEpoch(4), Offset(20)}}),
                {.epoch = LeaderEpoch(5), .leader = BrokerId(2)});
    Actions actions = one.step(Tick());
    CoreResponse response{.leader = BrokerId(2), .epoch = LeaderEpoch(5), .fetch = FetchResult{.high_watermark = Offset(6)}};
    actions = one.respond(actions.send.at(0), response);
    response.fetch->diverging = row.reported;
    actions = one.respond(actions.send.at(0), response);
    EXPECT_EQ(actions.truncate, row.cut);
    EXPECT_EQ(actions.failure.has_value(), !row.cut.has_value());
    EXPECT_EQ(one.core.high_watermark(), Offset(6));
  }
}

// Property: a controller fetches again only when its log is synced; a broker need not wait. Fails if the leader could count a
// record that the voter loses in a power failure.
TEST(QuorumCore, syncs_before_it_fetches) {
  for (const bool controller : {true, false}) {
    OneCore one(log_of(voters({1, 2, 3}), {}), {.epoch = LeaderEpoch(5), .leader = BrokerId(2)}, controller);
    CoreResponse response{.leader = BrokerId(2), .epoch = LeaderEpoch(5), .fetch = FetchResult{}};
    response.fetch->batches.push_back({Offset(0), Offset(3), LeaderEpoch(1), std::nullopt});
    Actions actions = one.respond(one.step(Tick()).send.at(0), response);
    EXPECT_EQ(actions.append_fetched, 1u);
    EXPECT_THAT(actions.send, SizeIs(controller ? 0 : 1));
    actions = one.step(Synced{Offset(3)});
    EXPECT_THAT(actions.send, SizeIs(controller ? 1 : 0));
  }
}

// Property: batches that do not continue the log, or have a later epoch than the leader, are not appended. Fails if a delayed or
// invalid response reaches the log.
TEST(QuorumCore, appends_only_contiguous_records) {
  for (const BatchOutline& wrong :
       {BatchOutline{Offset(9), Offset(12), LeaderEpoch(4), {}}, BatchOutline{Offset(11), Offset(12), LeaderEpoch(4), {}},
        BatchOutline{Offset(10), Offset(10), LeaderEpoch(4), {}}, BatchOutline{Offset(10), Offset(12), LeaderEpoch(1), {}},
        BatchOutline{Offset(10), Offset(12), LeaderEpoch(6), {}}}) {
    OneCore one(log_of(voters({1, 2, 3}), {{LeaderEpoch(2), Offset(10)}}), {.epoch = LeaderEpoch(5), .leader = BrokerId(2)});
    CoreResponse response{.leader = BrokerId(2), .epoch = LeaderEpoch(5), .fetch = FetchResult{.high_watermark = Offset(12)}};
    response.fetch->batches.push_back(wrong);
    const std::vector<Send> fetch = one.step(Tick()).send;
    EXPECT_EQ(one.respond(fetch.at(0), response).append_fetched, 0u);
    EXPECT_EQ(one.core.log().end(), Offset(10));
    EXPECT_EQ(one.respond(fetch.at(0), response).append_fetched, 0u) << "a duplicate response";
  }
}

// Property: a leader resigns when no majority fetches from it, and only then. Fails if a partitioned leader keeps leading, or one
// slow voter ends a leadership.
TEST(QuorumCore, resigns_without_a_majority) {
  OneCore one(log_of(voters({1, 2, 3}), {}));
  one.win();
  for (int i = 0; i < 10; ++i) {
    one.pass(1s);
    one.receive(one.fetch_of(3, Offset(0), LeaderEpoch(0)));
    EXPECT_EQ(one.core.role(), Role::kLeader);
  }
  one.pass(2900ms);
  EXPECT_EQ(one.core.role(), Role::kLeader);
  one.pass(200ms);
  EXPECT_EQ(one.core.role(), Role::kUnattached);
  EXPECT_EQ(one.core.leader(), kNoBroker) << "it does not follow itself";
}

// Property: a resigning leader lists the voter with the longest log first, and that voter starts an election immediately. Fails
// if a planned restart takes as long as a failover after a crash.
TEST(QuorumCore, hands_over_when_it_leaves) {
  OneCore one(log_of(voters({1, 2, 3}), {{LeaderEpoch(2), Offset(10)}}), {.epoch = LeaderEpoch(2)});
  one.win();
  one.receive(one.fetch_of(2, Offset(5), LeaderEpoch(2)));
  one.receive(one.fetch_of(3, Offset(10), LeaderEpoch(2)));
  const std::vector<Send> sent = one.step(ShutdownRequested()).send;
  ASSERT_GE(sent.size(), 2u);
  EXPECT_THAT(std::get<EndEpochRequest>(sent[0].message).successors, ElementsAre(BrokerId(3), BrokerId(2)));
  one.pass(60s);
  EXPECT_EQ(one.core.role(), Role::kUnattached) << "a node that is shutting down starts no election";

  OneCore next(log_of(voters({1, 2, 3}), {}), {.epoch = LeaderEpoch(2), .leader = BrokerId(2)});
  next.step(Tick());
  next.receive(EndEpochRequest{BrokerId(2), LeaderEpoch(2), {BrokerId(1), BrokerId(3)}});
  next.step(Tick());
  EXPECT_EQ(next.core.role(), Role::kProspective);
}

// Property: voter changes happen one at a time, each after the previous one has committed, and the last voter cannot be removed.
// Fails if two disjoint majorities are possible.
TEST(QuorumCore, changes_one_voter_at_a_time) {
  OneCore one(log_of(voters({1, 2, 3}), {}));
  one.win();
  const auto change = [&](VoterRequest::Kind kind, int id) { return one.receive(VoterRequest{kind, voter(id)}); };
  const auto error = [](const Actions& actions) { return actions.reply.at(0).response.error; };
  EXPECT_EQ(error(change(VoterRequest::Kind::kRemove, 3)), ErrorCode::kRequestTimedOut)
      << "before a record of this epoch committed";
  one.step(Synced{one.core.log().end()});
  one.receive(one.fetch_of(2, one.core.log().end(), one.core.epoch()));
  ASSERT_TRUE(one.core.is_serving());

  EXPECT_EQ(error(change(VoterRequest::Kind::kRemove, 9)), ErrorCode::kVoterNotFound);
  EXPECT_EQ(error(change(VoterRequest::Kind::kAdd, 3)), ErrorCode::kDuplicateVoter);
  EXPECT_EQ(error(change(VoterRequest::Kind::kAdd, 4)), ErrorCode::kRequestTimedOut) << "a node that never fetched";
  const Actions removal = change(VoterRequest::Kind::kRemove, 3);
  ASSERT_TRUE(removal.append.has_value());
  EXPECT_EQ(removal.append->batch.voters, voters({1, 2}));
  const RequestId removed = one.request;
  EXPECT_EQ(error(change(VoterRequest::Kind::kRemove, 2)), ErrorCode::kRequestTimedOut) << "the previous change is not committed";
  one.step(Synced{one.core.log().end()});
  const Actions committed = one.receive(one.fetch_of(2, one.core.log().end(), one.core.epoch()));
  ASSERT_FALSE(committed.reply.empty());
  EXPECT_EQ(committed.reply[0].request, removed);
  EXPECT_EQ(committed.reply[0].response.error, ErrorCode::kNone);

  EXPECT_TRUE(change(VoterRequest::Kind::kRemove, 2).append.has_value());
  one.step(Synced{one.core.log().end()});
  EXPECT_EQ(error(change(VoterRequest::Kind::kRemove, 1)), ErrorCode::kInvalidRequest);
}

// Property: joining nodes become voters once two are caught up, one record at a time. Fails if the quorum stays at two voters, or
// both are added in one record.
TEST(QuorumCore, grows_from_one_voter_to_three) {
  OneCore one(log_of(voters({1}), {}));
  one.step(Tick());
  one.step(ElectionStateSaved());
  one.step(Synced{one.core.log().end()});
  const auto catch_up = [&](int id) { return one.receive(one.fetch_of(id, one.core.log().end(), one.core.epoch())); };
  const auto join = [&](int id) { return one.receive(VoterRequest{VoterRequest::Kind::kJoin, voter(id)}); };
  catch_up(2);
  EXPECT_FALSE(join(2).append.has_value()) << "two voters tolerate no failure";
  EXPECT_FALSE(join(3).append.has_value()) << "it is not caught up";
  const Actions first = catch_up(3);
  ASSERT_TRUE(first.append.has_value());
  EXPECT_EQ(first.append->batch.voters, voters({1, 2}));
  one.step(Synced{one.core.log().end()});
  EXPECT_FALSE(catch_up(3).append.has_value()) << "the first has yet to commit";
  const Actions second = catch_up(2);
  ASSERT_TRUE(second.append.has_value());
  EXPECT_EQ(second.append->batch.voters, voters({1, 2, 3}));
}

// Property: a node without a leader probes every voter in its log and its bootstrap addresses in turn. Fails if it depends on one
// address.
TEST(QuorumCore, probes_all_known_nodes_for_the_leader) {
  OneCore one(log_of(voters({2, 3}), {}), {.epoch = LeaderEpoch(2)});
  std::vector<BrokerId> probed;
  for (int i = 0; i < 6; ++i) {
    const std::vector<Send> sent = one.wait_for<FetchRequest>();
    probed.push_back(sent.at(0).to);
    one.step(RequestFailed{sent[0].call});
  }
  EXPECT_THAT(probed, ElementsAre(BrokerId(2), BrokerId(3), kNoBroker, BrokerId(2), BrokerId(3), kNoBroker));
}

// Property: a static sole voter is recorded in the log before another voter is added. Fails if a log with kraft.version 0 gets a
// second voter that no record shows, or if such a node can never grow into a cluster.
TEST(QuorumCore, records_a_static_voter_before_adding_another) {
  OneCore one(log_of(voters({1}), {{LeaderEpoch(3), Offset(10)}}), {.epoch = LeaderEpoch(3)}, true, 0);
  Actions actions = one.step(Tick());
  for (int i = 0; i < 10 && !actions.append; ++i) actions = actions.save ? one.step(ElectionStateSaved()) : one.pass(1s);
  ASSERT_TRUE(actions.append.has_value());
  EXPECT_FALSE(actions.append->batch.voters.has_value()) << "a single node keeps kraft.version 0";
  one.step(Synced{actions.append->batch.end});
  ASSERT_TRUE(one.core.is_serving());
  const LeaderEpoch before = one.core.epoch();

  actions = one.receive(VoterRequest{VoterRequest::Kind::kJoin, voter(2)});
  for (int i = 0; i < 10 && !actions.append; ++i) actions = actions.save ? one.step(ElectionStateSaved()) : one.pass(1ms);
  ASSERT_TRUE(actions.append.has_value());
  EXPECT_TRUE(actions.append->leader_change);
  EXPECT_EQ(actions.append->batch.voters, voters({1}));
  EXPECT_EQ(one.core.epoch(), before.next());
  one.step(Synced{actions.append->batch.end});
  EXPECT_TRUE(one.core.is_serving());
}

}  // namespace
}  // namespace weir::raft
