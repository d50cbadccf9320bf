#include "weir/coordinator/txn/markers.h"

#include <gtest/gtest.h>

#include "weir/metadata/delta.h"

namespace weir::coordinator::txn {
namespace {

metadata::MetadataImage image_with(BrokerId leader, bool fenced) {
  metadata::MetadataImage image;
  auto broker = std::make_shared<metadata::Broker>();
  broker->id = BrokerId(1);
  broker->fenced = fenced;
  image.brokers.set(BrokerId(1), broker);
  auto partition = std::make_shared<metadata::Partition>();
  partition->leader = leader;
  auto topic = std::make_shared<metadata::Topic>();
  topic->name = "clicks";
  topic->partitions.set(PartitionIndex(0), partition);
  image.topics_by_name.set("clicks", topic);
  return image;
}

// Property: a deleted partition needs no marker, and a leaderless partition is retried later. Fails if deleting a topic blocks
// the transaction, or a leaderless partition is dropped.
TEST(Markers, are_routed_to_live_leaders) {
  const TopicPartition there{"clicks", PartitionIndex(0)};
  const std::set<TopicPartition> missing{there, {"clicks", PartitionIndex(1)}, {"gone", PartitionIndex(0)}};
  const MarkerRound led = next_round(missing, image_with(BrokerId(1), false));
  EXPECT_EQ(led.by_leader.at(BrokerId(1)), std::vector{there});
  EXPECT_EQ(led.deleted.size(), 2u);
  for (const metadata::MetadataImage& image : {image_with(kNoBroker, false), image_with(BrokerId(1), true)}) {
    const MarkerRound leaderless = next_round(missing, image);
    EXPECT_TRUE(leaderless.by_leader.empty());
    EXPECT_EQ(leaderless.deleted.size(), 2u);
  }
}

// Property: every transient error is retried, so that each transaction completes.
TEST(Markers, are_retried_after_transient_errors) {
  EXPECT_EQ(outcome_of(ErrorCode::kNone), MarkerOutcome::kWritten);
  EXPECT_EQ(outcome_of(ErrorCode::kInvalidProducerEpoch), MarkerOutcome::kFenced);
  EXPECT_EQ(outcome_of(ErrorCode::kTransactionCoordinatorFenced), MarkerOutcome::kFenced);
  for (const ErrorCode code : {ErrorCode::kUnknownTopicOrPartition, ErrorCode::kNotLeaderOrFollower, ErrorCode::kRequestTimedOut,
                               ErrorCode::kNotEnoughReplicas, ErrorCode::kNotEnoughReplicasAfterAppend,
                               ErrorCode::kKafkaStorageError, ErrorCode::kUnavailable}) {
    EXPECT_EQ(outcome_of(code), MarkerOutcome::kRetry) << name_of(code);
  }
}

}  // namespace
}  // namespace weir::coordinator::txn
