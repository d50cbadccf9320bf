#include <gtest/gtest.h>

#include "weir/replication/isr_state.h"
#include "weir/replication/partition_state_test.h"

namespace weir::replication {
namespace {

using metadata::FlushOnAck;
using testing::at;
using testing::brokers;
using testing::partition_state;

constexpr BrokerEpoch kFirstStart{7};

// Broker 1 leads with a durable log that ends at 100. The other brokers are eligible.
struct LeaderOfThree {
  explicit LeaderOfThree(std::initializer_list<int32_t> isr) : state(partition_state(isr)) {
    for (const int32_t id : {1, 2, 3}) eligible.add(BrokerId(id), kFirstStart);
  }

  void fetched(int32_t id, int64_t offset, BrokerEpoch epoch = kFirstStart) {
    ASSERT_TRUE(followers.on_fetch({BrokerId(id), epoch, Offset(offset)}, {}, {Offset(0), end}, now));
  }
  LeaderView view() const { return {followers, eligible, epoch_start, end, durable_end, high_watermark, flush, now}; }
  std::vector<BrokerId> proposed() {
    std::vector<BrokerId> isr;
    if (const auto proposal = isr_state.propose(view())) {
      last = proposal;
      for (const IsrMember& member : last->isr) isr.push_back(member.id);
    }
    return isr;
  }
  void respond(ErrorCode error) { isr_state.on_response(*last, error); }
  int64_t committed_end(int min_insync_replicas = 1) const {
    return isr_state.high_watermark(view(), min_insync_replicas).value();
  }

  metadata::Partition state;
  Followers followers{state, BrokerId(1), at(0s)};
  IsrState isr_state{state, {BrokerId(1), kFirstStart}};
  EligibleBrokers eligible;
  Offset epoch_start{50};
  Offset end{100};
  Offset durable_end{100};
  Offset high_watermark{40};
  FlushOnAck flush = FlushOnAck::kAuto;
  MonoTime now = at(1s);
  std::optional<IsrProposal> last;
};

// Property: a follower joins when it has reached the high watermark and the start of the leader epoch, is eligible and has not
// restarted. Fails if a condition is not checked, so that a replica with missing records can be elected.
TEST(IsrState, adds_a_caught_up_follower) {
  const struct {
    int64_t follower_end;
    int64_t high_watermark;
    BrokerEpoch epoch;
    bool joins;
  } kFollowers[] = {
      {100, 40, kFirstStart, true},  {100, 100, kFirstStart, true}, {100, 40, kFirstStart.next(), false},
      {99, 100, kFirstStart, false}, {49, 40, kFirstStart, false},
  };
  for (const auto& [follower_end, high_watermark, epoch, joins] : kFollowers) {
    LeaderOfThree leader({1, 2});
    leader.high_watermark = Offset(high_watermark);
    leader.end = leader.durable_end = Offset(follower_end);
    leader.fetched(3, follower_end, epoch);  // caught up as of now
    leader.end = leader.durable_end = Offset(100);
    EXPECT_EQ(leader.proposed(), joins ? brokers({1, 2, 3}) : brokers({})) << follower_end;
    if (joins) EXPECT_EQ(leader.last->isr.back(), (IsrMember{BrokerId(3), epoch}));
  }
}

// Property: the low watermark covers the ISR and the other followers that are fetching, and a follower joins only with the
// leader's log start offset. Fails if deleted records can return with a new leader, or a silent replica blocks DeleteRecords.
TEST(IsrState, tracks_the_log_start_offsets_of_followers) {
  LeaderOfThree leader({1, 2});
  const auto view = [&] {
    LeaderView result = leader.view();
    result.log_start = Offset(30);
    return result;
  };
  const auto report = [&](int32_t id, int64_t start) {
    const FollowerFetch fetch{BrokerId(id), kFirstStart, leader.end, kNoLeaderEpoch, Offset(start)};
    ASSERT_TRUE(leader.followers.on_fetch(fetch, {}, {Offset(30), leader.end}, leader.now));
  };
  EXPECT_EQ(leader.isr_state.low_watermark(view()), kNoOffset);
  report(2, 20);
  EXPECT_EQ(leader.isr_state.low_watermark(view()), Offset(20));
  report(3, 10);
  EXPECT_EQ(leader.isr_state.low_watermark(view()), Offset(10));
  EXPECT_FALSE(leader.isr_state.propose(view()));
  leader.now = at(10s);
  EXPECT_EQ(leader.isr_state.low_watermark(view()), Offset(20));
  report(2, 35);
  report(3, 30);
  EXPECT_EQ(leader.isr_state.low_watermark(view()), Offset(30));
  EXPECT_TRUE(leader.isr_state.propose(view()));
}

// Property: all followers that have lagged for 30 s leave together, and the leader never leaves. Fails if the limit is ignored,
// or a follower gets no time for its first fetch.
TEST(IsrState, removes_lagging_followers) {
  LeaderOfThree leader({1, 2, 3});
  leader.now = at(30s);
  EXPECT_EQ(leader.proposed(), brokers({}));
  leader.fetched(2, 100);
  leader.end = leader.durable_end = Offset(101);
  leader.now = at(30s + 1ms);
  EXPECT_EQ(leader.proposed(), brokers({1, 2}));
  EXPECT_EQ(leader.last->isr.front(), (IsrMember{BrokerId(1), kFirstStart}));

  LeaderOfThree alone({1, 2, 3});
  alone.now = at(31s);
  EXPECT_EQ(alone.proposed(), brokers({1}));
}

// Property: until the image shows an ISR change, every replica of the old and the new ISR must have a record before it is
// committed. Fails if the proposal or the response takes effect, so that a leader elected from the old ISR lacks committed
// records.
TEST(IsrState, waits_for_the_image) {
  LeaderOfThree leader({1, 2, 3});
  leader.now = at(31s);
  leader.fetched(2, 100);
  leader.fetched(3, 60);
  ASSERT_EQ(leader.proposed(), brokers({1, 2}));
  for (const bool has_response : {false, true}) {
    if (has_response) leader.respond(ErrorCode::kNone);
    EXPECT_EQ(leader.committed_end(), 60);
    EXPECT_TRUE(leader.isr_state.is_in_maximal_isr(BrokerId(3)));
    EXPECT_EQ(leader.proposed(), brokers({}));
  }
  leader.isr_state.apply(partition_state({1, 2}, 1));
  EXPECT_EQ(leader.committed_end(), 100);
  EXPECT_FALSE(leader.isr_state.is_pending());
  leader.isr_state.apply(partition_state({1, 2, 3}, 0));  // stale metadata
  EXPECT_EQ(leader.isr_state.committed(), brokers({1, 2}));
}

// Property: each AlterPartition result is handled as the protocol specifies. Fails if a rejected proposal blocks the next one, a
// proposal with an unknown outcome is dropped, or the leader keeps retrying an obsolete one.
TEST(IsrState, handles_each_response) {
  enum class Then { kFree, kWaits, kAsksAgain };
  const std::pair<ErrorCode, Then> kAnswers[] = {
      {ErrorCode::kNone, Then::kWaits},
      {ErrorCode::kIneligibleReplica, Then::kFree},
      {ErrorCode::kFencedLeaderEpoch, Then::kWaits},
      {ErrorCode::kInvalidUpdateVersion, Then::kWaits},
      {ErrorCode::kInvalidRequest, Then::kWaits},
      {ErrorCode::kUnknownTopicId, Then::kWaits},
      {ErrorCode::kUnknownTopicOrPartition, Then::kWaits},
      {ErrorCode::kNewLeaderElected, Then::kWaits},
      {ErrorCode::kNotController, Then::kAsksAgain},
      {ErrorCode::kRequestTimedOut, Then::kAsksAgain},
      {ErrorCode::kUnknownServerError, Then::kAsksAgain},
  };
  for (const auto& [error, then] : kAnswers) {
    LeaderOfThree leader({1, 2});
    leader.fetched(3, 100);
    ASSERT_EQ(leader.proposed(), brokers({1, 2, 3}));
    const IsrProposal first = *leader.last;
    leader.respond(error);
    EXPECT_EQ(leader.isr_state.is_pending(), then != Then::kFree) << static_cast<int>(error);
    EXPECT_EQ(leader.isr_state.is_in_maximal_isr(BrokerId(3)), then != Then::kFree);
    leader.eligible = {};  // nothing new to propose
    EXPECT_EQ(leader.proposed(), then == Then::kAsksAgain ? brokers({1, 2, 3}) : brokers({}));
    // A late response to the first request does not affect the second.
    leader.isr_state.on_response(first, ErrorCode::kIneligibleReplica);
    if (then == Then::kAsksAgain) EXPECT_TRUE(leader.isr_state.is_in_maximal_isr(BrokerId(3)));
  }
}

// Property: a replica that the controller rejects does not block other replicas. Fails if the first candidate is proposed
// repeatedly.
TEST(IsrState, proposes_another_replica_after_a_rejection) {
  LeaderOfThree leader({1});
  leader.fetched(2, 100);
  leader.fetched(3, 100);
  for (const auto& isr : {brokers({1, 2}), brokers({1, 3}), brokers({1, 2})}) {
    EXPECT_EQ(leader.proposed(), isr);
    leader.respond(ErrorCode::kIneligibleReplica);
  }
}

// Property: the high watermark is the smallest end offset of all current and joining ISR members, and does not advance below
// min.insync.replicas. Fails if a record that one of them lacks is committed, or the leader waits for a broker that is shutting
// down.
TEST(IsrState, moves_the_high_watermark) {
  LeaderOfThree leader({1, 2});
  EXPECT_EQ(leader.committed_end(), 40) << "before the first fetch of 2";
  leader.fetched(2, 90);
  EXPECT_EQ(leader.committed_end(), 90);
  EXPECT_EQ(leader.committed_end(2), 90);
  EXPECT_EQ(leader.committed_end(3), 40) << "two of three";
  leader.end = leader.durable_end = Offset(80);
  leader.fetched(3, 80);
  leader.end = leader.durable_end = Offset(100);
  EXPECT_EQ(leader.committed_end(), 80) << "3 is about to join";
  leader.eligible = {};
  EXPECT_EQ(leader.committed_end(), 90) << "3 is shutting down";
  leader.high_watermark = Offset(95);
  EXPECT_EQ(leader.committed_end(), 95) << "it never decreases";

  LeaderOfThree alone({1});
  alone.state.replicas = brokers({1});
  alone.isr_state = IsrState(alone.state, {BrokerId(1), kFirstStart});
  EXPECT_EQ(alone.committed_end(2), 100) << "a minimum above the number of replicas counts as that number";
}

// Property: with fewer than three in-sync replicas, only durable records count, regardless of the replication factor. The ISR
// shrinks below three only after the leader has fsynced the committed records. Fails if one power failure can lose an
// acknowledged record.
TEST(IsrState, small_isr_counts_only_durable_records) {
  EXPECT_TRUE(requires_sync(FlushOnAck::kAuto, 2));
  EXPECT_FALSE(requires_sync(FlushOnAck::kAuto, 3));
  EXPECT_TRUE(requires_sync(FlushOnAck::kAlways, 3));
  EXPECT_FALSE(requires_sync(FlushOnAck::kNever, 1));

  LeaderOfThree leader({1, 2, 3});
  leader.fetched(2, 100);
  leader.fetched(3, 80);
  leader.durable_end = Offset(30);
  leader.high_watermark = Offset(leader.committed_end());
  EXPECT_EQ(leader.high_watermark, Offset(80));
  leader.now = at(32s);
  EXPECT_EQ(leader.proposed(), brokers({}));
  EXPECT_TRUE(leader.isr_state.requires_sync(FlushOnAck::kAuto));
  leader.durable_end = Offset(90);
  EXPECT_EQ(leader.proposed(), brokers({1, 2}));
  leader.isr_state.apply(partition_state({1, 2}, 1));
  EXPECT_EQ(leader.committed_end(), 90);
}

}  // namespace
}  // namespace weir::replication
