#include "weir/raft/log_outline.h"

#include <gtest/gtest.h>

#include "weir/base/prng.h"

namespace weir::raft {
namespace {

struct PlainBatch {
  BatchOutline outline;
  VoterSet voters;  // in effect after the batch
};

// The reference: scans every batch.
EpochEnd plain_end_of_epoch(const std::vector<PlainBatch>& log, SnapshotId oldest, LeaderEpoch epoch) {
  EpochEnd found{oldest.epoch, oldest.end};
  for (const PlainBatch& batch : log) {
    if (batch.outline.end > oldest.end && batch.outline.epoch <= epoch) found = {batch.outline.epoch, batch.outline.end};
  }
  return found;
}

// Property: after any appends, truncations and snapshots, the outline agrees with the batches. Fails if an epoch or voter set
// survives the truncation of its records, or a snapshot drops one that is still needed.
TEST(LogOutline, agrees_with_the_batches) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    Prng random(seed);
    LogOutline outline;
    std::vector<PlainBatch> log;
    SnapshotId oldest;
    int32_t epoch = 1;
    for (int i = 0; i < 60; ++i) {
      const uint64_t what = random.below(10);
      if (what < 7) {
        epoch += random.chance(30) ? 1 : 0;
        BatchOutline batch{outline.end(), outline.end() + random.between(1, 4), LeaderEpoch(epoch), std::nullopt};
        if (random.chance(30)) batch.voters = VoterSet({{BrokerId(i), {}, {}}});
        outline.append(batch);
        log.push_back({batch, batch.voters ? *batch.voters : log.empty() ? VoterSet() : log.back().voters});
      } else if (!log.empty()) {
        const PlainBatch at = log[random.below(log.size())];
        if (at.outline.end < oldest.end) continue;
        if (what < 9) {
          outline.truncate(at.outline.end);
          while (log.back().outline.end > at.outline.end) log.pop_back();
        } else {
          oldest = {at.outline.end, at.outline.epoch};
          outline.set_snapshots(oldest, oldest);
        }
      }
      if (log.empty()) continue;
      ASSERT_EQ(outline.end(), log.back().outline.end) << "seed " << seed;
      ASSERT_EQ(outline.last_epoch(), log.back().outline.epoch) << "seed " << seed;
      ASSERT_EQ(outline.voters(), log.back().voters) << "seed " << seed;
      for (int32_t queried = oldest.epoch.value(); queried <= epoch + 1; ++queried) {
        ASSERT_EQ(outline.end_of_epoch(LeaderEpoch(queried)), plain_end_of_epoch(log, oldest, LeaderEpoch(queried)))
            << "seed " << seed << " epoch " << queried;
      }
    }
  }
}

// Property: the majority value is the highest that more than half of the voters have reached.
TEST(VoterSet, computes_the_majority_value) {
  for (int voters = 1; voters <= 6; ++voters) {
    VoterSet set;
    for (int id = 1; id <= voters; ++id) set = set.with({BrokerId(id), {}, {}});
    const int reached = set.majority_value<int>([](const Voter& voter) { return voter.id.value(); });
    EXPECT_GT(2 * (voters - reached + 1), voters);
    EXPECT_LE(2 * (voters - reached), voters) << "it could be higher";
  }
}

}  // namespace
}  // namespace weir::raft
