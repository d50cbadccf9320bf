#include <gtest/gtest.h>

#include "weir/replication/followers.h"
#include "weir/replication/partition_state_test.h"

namespace weir::replication {
namespace {

using storage::EpochEnd;
using testing::at;
using testing::partition_state;

// A leader's log with offsets 10 to 100. Epoch 4 ends at 60, and epoch 5 at the log end.
struct LeaderOf100 {
  Followers followers{partition_state({1, 2}), BrokerId(1), at(0s)};

  Result<std::optional<EpochEnd>> fetch(FollowerFetch fetch, MonoTime now = at(1s), Offset end = Offset(100)) {
    const EpochEnd known = fetch.last_fetched_epoch == LeaderEpoch(5) ? EpochEnd{LeaderEpoch(5), end}
                           : fetch.last_fetched_epoch < LeaderEpoch(5)
                               ? EpochEnd{std::min(LeaderEpoch(4), fetch.last_fetched_epoch), Offset(60)}
                               : EpochEnd{};
    return followers.on_fetch(fetch, known, {Offset(10), end}, now);
  }
  const Follower& follower(int32_t id) const { return *followers.find(BrokerId(id)); }
};

// Property: a follower's end offset is recorded only if its log matches the leader's. Fails if a fetch that gets a divergence or
// an error updates it, so that the leader commits records that the follower lacks.
TEST(Followers, record_only_matching_logs) {
  const struct {
    int64_t offset;
    int32_t last_epoch;
    std::optional<int64_t> diverges_at;
    ErrorCode error = ErrorCode::kNone;
  } kFetches[] = {
      {100, 5, std::nullopt},
      {60, 4, std::nullopt},
      {61, 4, 60},
      {101, 5, 100},
      {10, -1, std::nullopt},
      {9, 4, std::nullopt, ErrorCode::kOffsetOutOfRange},
      {101, -1, std::nullopt, ErrorCode::kOffsetOutOfRange},
      {90, 6, std::nullopt, ErrorCode::kOffsetOutOfRange},
  };
  for (const auto& [offset, last_epoch, diverges_at, error] : kFetches) {
    LeaderOf100 leader;
    const auto diverging = leader.fetch({BrokerId(2), BrokerEpoch(7), Offset(offset), LeaderEpoch(last_epoch)});
    const bool agrees = !diverges_at && error == ErrorCode::kNone;
    EXPECT_EQ(diverging ? ErrorCode::kNone : diverging.error().code(), error) << offset;
    EXPECT_EQ(leader.follower(2).end, agrees ? Offset(offset) : kNoOffset) << offset;
    if (!diverging) continue;
    EXPECT_EQ(diverging->has_value(), diverges_at.has_value()) << offset;
    if (diverges_at && *diverging) EXPECT_EQ((*diverging)->end_offset, Offset(*diverges_at));
  }
}

// Property: a follower that keeps pace is caught up even if the log grows before each of its fetches. Fails if only a fetch at
// the log end counts, so that a busy partition loses its ISR.
TEST(Followers, keep_pace_with_a_moving_end) {
  LeaderOf100 leader;
  for (int64_t second = 1; second <= 100; ++second) {
    const Offset end{100 + 10 * second};
    ASSERT_TRUE(leader.fetch({BrokerId(2), BrokerEpoch(7), end + -10, LeaderEpoch(5)}, at(second * 1s), end));
    ASSERT_TRUE(leader.fetch({BrokerId(3), BrokerEpoch(7), Offset(90 + second), LeaderEpoch(5)}, at(second * 1s), end));
  }
  EXPECT_TRUE(leader.follower(2).is_caught_up(Offset(1100), at(101s), 30s));
  EXPECT_FALSE(leader.follower(3).is_caught_up(Offset(1100), at(101s), 30s));
}

// Property: a fetch with a stale broker epoch is rejected, and a follower that returns with fewer records is no longer caught up.
// Fails if a broker with an empty disk is mistaken for its earlier incarnation.
TEST(Followers, detect_a_restarted_broker) {
  LeaderOf100 leader;
  ASSERT_TRUE(leader.fetch({BrokerId(2), BrokerEpoch(7), Offset(100), LeaderEpoch(5)}));
  EXPECT_TRUE(leader.follower(2).is_caught_up(Offset(101), at(2s), 30s));
  ASSERT_TRUE(leader.fetch({BrokerId(2), BrokerEpoch(8), Offset(10)}));
  EXPECT_FALSE(leader.follower(2).is_caught_up(Offset(101), at(2s), 30s));
  const auto late = leader.fetch({BrokerId(2), BrokerEpoch(7), Offset(100), LeaderEpoch(5)});
  EXPECT_EQ(late.error().code(), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(leader.follower(2).end, Offset(10));
  EXPECT_EQ(leader.fetch({BrokerId(4), BrokerEpoch(7), Offset(100)}).error().code(), ErrorCode::kUnknownTopicOrPartition);
}

// Property: a replica that remains through a reassignment keeps its state. Fails if each change resets the followers, which
// stalls the high watermark until all have fetched again.
TEST(Followers, keep_state_through_a_reassignment) {
  LeaderOf100 leader;
  ASSERT_TRUE(leader.fetch({BrokerId(2), BrokerEpoch(7), Offset(100), LeaderEpoch(5)}));
  metadata::Partition state = partition_state({1, 2});
  state.replicas = testing::brokers({4, 2, 1});
  leader.followers.apply(state);
  EXPECT_EQ(leader.follower(2).end, Offset(100));
  EXPECT_EQ(leader.follower(4).end, kNoOffset);
  EXPECT_EQ(leader.followers.find(BrokerId(3)), nullptr);
  EXPECT_EQ(leader.followers.find(BrokerId(1)), nullptr);
}

// Property: only a live broker with its current broker epoch may join the ISR. Fails if a broker is accepted that is fenced, is
// shutting down or has restarted since its fetch.
TEST(Followers, eligibility_follows_the_metadata) {
  metadata::MetadataImage image;
  const auto add = [&](int32_t id, bool fenced, bool stops) {
    auto broker = std::make_shared<metadata::Broker>();
    broker->id = BrokerId(id);
    broker->epoch = BrokerEpoch(10 + id);
    broker->fenced = fenced;
    broker->in_controlled_shutdown = stops;
    image.brokers.set(broker->id, broker);
  };
  add(1, false, false);
  add(2, true, false);
  add(3, false, true);
  const EligibleBrokers eligible(image, testing::brokers({1, 2, 3, 4}));
  for (int32_t id = 1; id <= 4; ++id) EXPECT_EQ(eligible.contains(BrokerId(id), BrokerEpoch(10 + id)), id == 1) << id;
  EXPECT_FALSE(eligible.contains(BrokerId(1), BrokerEpoch(10)));
}

}  // namespace
}  // namespace weir::replication
