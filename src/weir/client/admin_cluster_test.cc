#include "weir/client/admin_cluster.h"

#include <gtest/gtest.h>

namespace weir::client {
namespace {

// Property: a voter that recently had no lag is caught up, and a silent one is not. Fails if an idle cluster, whose metadata log
// still grows, never counts as in sync, or if a failed voter does.
TEST(QuorumState, detects_caught_up_voters) {
  const QuorumState state{.leader = BrokerId(1),
                          .voters = {{BrokerId(1), {}, Offset(500), TimestampMs(100'000)},
                                     {BrokerId(2), {}, Offset(498), TimestampMs(99'600)},
                                     {BrokerId(3), {}, Offset(420), TimestampMs(60'000)},
                                     {BrokerId(4), {}, kNoOffset, kNoTimestamp}}};
  const std::vector<int64_t> lags{0, 2, 80, 500};
  const std::vector<bool> caught_up{true, true, false, false};
  for (size_t i = 0; i < state.voters.size(); ++i) {
    EXPECT_EQ(state.lag_of(state.voters[i]), lags[i]) << i;
    EXPECT_EQ(state.is_caught_up(state.voters[i]), caught_up[i]) << i;
  }
  const QuorumState headless{.voters = state.voters};
  EXPECT_FALSE(headless.is_caught_up(state.voters[0])) << "the quorum has no leader";
}

}  // namespace
}  // namespace weir::client
