#include "weir/admin/elections.h"

#include <gtest/gtest.h>

namespace weir::admin {
namespace {

ReplicaLog available_log(int broker, int epoch, int end) {
  return {BrokerId(broker), ReplicaState::kAvailable, LeaderEpoch(epoch), Offset(end)};
}

int broker_chosen_from(std::vector<ReplicaLog> replicas) {
  const LeaderlessPartition partition{{"t", PartitionIndex(0)}, std::move(replicas)};
  const ReplicaLog* const best = best_replica(partition);
  return best == nullptr ? -1 : best->broker.value();
}

// Property: the latest epoch wins, then the longest log, then the order of the assignment. Fails if the uncommitted tail of an
// old leader replaces records of a later epoch, or if a log loses because its broker reports no epoch.
TEST(AdminElections, chooses_the_most_recent_log) {
  EXPECT_EQ(broker_chosen_from({available_log(1, 2, 10), available_log(2, 2, 11)}), 2);
  EXPECT_EQ(broker_chosen_from({available_log(1, 1, 99), available_log(2, 2, 11)}), 2);
  EXPECT_EQ(broker_chosen_from({available_log(2, 2, 10), available_log(1, 2, 10)}), 2);
  EXPECT_EQ(broker_chosen_from({available_log(1, 2, 10), available_log(2, -1, 11)}), 2);
  EXPECT_EQ(broker_chosen_from({available_log(1, -1, 0), available_log(2, 1, 99), available_log(3, 2, 5)}), 3);
  EXPECT_EQ(broker_chosen_from({{BrokerId(1)}, available_log(2, -1, 0)}), 2);
}

// Property: nothing is chosen without an available replica, or while a running broker has not reported its log.
TEST(AdminElections, waits_for_running_brokers) {
  EXPECT_EQ(broker_chosen_from({{BrokerId(1)}}), -1);
  EXPECT_EQ(broker_chosen_from({available_log(1, 2, 10), {BrokerId(2), ReplicaState::kUnknown}}), -1);
}

}  // namespace
}  // namespace weir::admin
