// Three replicas in simulated time, over the pure parts of replication: in_sync.h, followers.h, fetch_plan.h.
#include <gtest/gtest.h>

#include "weir/replication/model/cluster_test.h"

namespace weir::replication {
namespace {

using model::ModelCluster;
using model::PlantedBug;

constexpr uint64_t kSeeds = 500;

// Property: through crashes that lose what was not synced, empty disks, lost and late messages and changing leaders, every later
// leader has what was acknowledged with acks=all and what a reader saw; afterwards all replicas are in sync and equal.
// Fails when a rule of the in-sync set or of the follower does not hold: see the planted bugs below.
TEST(ReplicasModel, keeps_what_was_promised) {
  size_t acknowledged = 0;
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    ModelCluster cluster(seed, PlantedBug::kNone);
    ASSERT_EQ(cluster.run(), "") << "seed " << seed;
    acknowledged += cluster.acknowledged_count();
  }
  EXPECT_GT(acknowledged, kSeeds * 100);
}

class PlantedBugs : public ::testing::TestWithParam<std::pair<const char*, PlantedBug>> {};

// Property: the model finds each mistake within 500 seeds. Fails when its schedules no longer lead to where the mistake matters.
TEST_P(PlantedBugs, are_found) {
  for (uint64_t seed = 0; seed < kSeeds; ++seed) {
    const std::string violation = ModelCluster(seed, GetParam().second).run();
    if (violation.empty()) continue;
    RecordProperty("seed", static_cast<int>(seed));
    RecordProperty("violation", violation);
    return;
  }
  FAIL() << kSeeds << " seeds did not find it";
}

INSTANTIATE_TEST_SUITE_P(ReplicasModel, PlantedBugs,
                         ::testing::Values(std::pair("hw_before_truncate", PlantedBug::kHwBeforeTruncate),
                                           std::pair("isr_counts_proposal", PlantedBug::kIsrCountsProposal),
                                           std::pair("keep_epochs_at_end", PlantedBug::kKeepEpochsAtEnd),
                                           std::pair("isr_from_answer", PlantedBug::kIsrFromResponse),
                                           std::pair("flush_by_replica_count", PlantedBug::kFlushByReplicaCount)),
                         [](const auto& info) { return std::string(info.param.first); });

}  // namespace
}  // namespace weir::replication
