// Replication throttling, without brokers.
#include "weir/replication/replication_quota.h"

#include <gtest/gtest.h>

namespace weir::replication {
namespace {

constexpr BrokerId kThrottling{1};
constexpr BrokerId kCopying{2};
const Uuid kThrottledTopic = Uuid{1, 2};
const PartitionId kFirstThrottled{kThrottledTopic, PartitionIndex(0)};
const PartitionId kSecondThrottled{kThrottledTopic, PartitionIndex(1)};

metadata::Partition state_with(std::vector<BrokerId> isr_state) {
  metadata::Partition state;
  state.replicas = {kThrottling, kCopying};
  state.isr = std::move(isr_state);
  return state;
}

// Property: a replica that fetches whenever it may gets the configured rate, and at most one fetch more. Fails if unused time
// accumulates, a wait never ends, or a fetch is not counted.
TEST(ReplicationQuota, a_lagging_replica_stays_below_the_rate) {
  constexpr int64_t kRate = 1'000'000;
  constexpr size_t kPiece = 100'000;
  ReplicationQuota throttle;
  throttle.set_rule({.bytes_per_second_max = kRate});
  throttle.set_throttled_replicas(kThrottledTopic, "0:1", kThrottling);
  const metadata::Partition state = state_with({kThrottling});
  const MonoTime began = MonoTime() + 3600s;
  int64_t copied = 0;
  for (MonoTime now = began; now < began + 60s; now = now + 10ms) {
    if (!throttle.should_throttle(kFirstThrottled, &state, kCopying, now)) {
      throttle.count(kFirstThrottled, kPiece, now);
      copied += kPiece;
    }
    const int64_t allowed = kRate * std::max<int64_t>(1000, (now - began) / 1ms) / 1000;
    ASSERT_LE(copied, allowed + static_cast<int64_t>(kPiece)) << (now - began) / 1ms;
  }
  EXPECT_GT(copied, kRate * 50);
}

// Property: only replicas listed in the option are throttled, and never an in-sync replica. Fails if another broker's entry
// applies, or an in-sync replica falls behind because others are catching up.
TEST(ReplicationQuota, throttles_only_listed_out_of_sync_replicas) {
  ReplicationQuota throttle;
  throttle.set_rule({.bytes_per_second_max = 1});
  const MonoTime now = MonoTime() + 3600s;
  const metadata::Partition behind = state_with({kThrottling});
  const metadata::Partition isr_state = state_with({kThrottling, kCopying});
  throttle.set_throttled_replicas(kThrottledTopic, "0:1, 1:2", kThrottling);
  throttle.count(kFirstThrottled, 1'000'000, now);
  EXPECT_TRUE(throttle.should_throttle(kFirstThrottled, &behind, kCopying, now));
  EXPECT_FALSE(throttle.should_throttle(kFirstThrottled, &isr_state, kCopying, now));
  EXPECT_FALSE(throttle.should_throttle(kSecondThrottled, &behind, kCopying, now));
  throttle.set_throttled_replicas(kThrottledTopic, "*", kThrottling);
  EXPECT_TRUE(throttle.should_throttle(kSecondThrottled, &behind, kCopying, now));
  throttle.set_throttled_replicas(kThrottledTopic, "", kThrottling);
  EXPECT_FALSE(throttle.should_throttle(kFirstThrottled, &behind, kCopying, now));
}

}  // namespace
}  // namespace weir::replication
