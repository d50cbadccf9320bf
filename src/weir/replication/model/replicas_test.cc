// Three replicas in simulated time, using the I/O-free parts of replication: isr_state.h, followers.h and fetch_plan.h.
#include <gtest/gtest.h>

#include "weir/base/rounds_test.h"
#include "weir/replication/model/cluster_test.h"

namespace weir::replication {
namespace {

using model::ModelCluster;
using model::PlantedBug;

constexpr uint64_t kSeeds = 500;

// Property: despite crashes that lose unsynced data, empty disks, lost and late messages and leader changes, every later leader
// has all records that were acknowledged with acks=all or consumed. In the end all replicas are in sync and identical. Fails if
// an ISR or follower rule is broken, as by the planted bugs below.
TEST(ReplicasModel, keeps_acknowledged_and_consumed_records) {
  size_t acknowledged = 0;
  for (uint64_t seed = 0; seed < rounds(kSeeds); ++seed) {
    ModelCluster cluster(seed, PlantedBug::kNone);
    ASSERT_EQ(cluster.run(), "") << "seed " << seed;
    acknowledged += cluster.acknowledged_count();
  }
  EXPECT_GT(acknowledged, runs_all_rounds() ? kSeeds * 100 : 0);
}

class PlantedBugs : public ::testing::TestWithParam<std::pair<const char*, PlantedBug>> {};

// Property: the model finds each planted bug within 500 seeds. Fails if its schedules no longer reach the states where the bug
// matters.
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
