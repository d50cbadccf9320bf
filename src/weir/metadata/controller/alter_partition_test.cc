// The ISR changes that a leader may request, and the responses.
#include "weir/metadata/controller/request_decisions.h"

#include <functional>

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/controller_fixture_test.h"

namespace weir::metadata {
namespace {

using RequestedPartition = AlterPartitionRequest::PartitionData;

// Topic "t" has one partition on brokers 1, 2 and 3, with leader 1.
struct LedCluster : Cluster {
  LedCluster() : Cluster(4) {
    apply({FeatureLevelRecord{"metadata.version", 30}});
    run(create_topics, CreateTopicsRequest{{assigned("t", {{0, {1, 2, 3}}})}});
  }
  const Partition& now() const { return *image->topic("t")->partition(PartitionIndex(0)); }
  AlterPartitionRequest request_for(const Ids& isr) const {
    AlterPartitionRequest request;
    request.broker_id = now().leader;
    request.broker_epoch = image->broker(now().leader)->epoch;
    request.topics.push_back({image->topic("t")->id, {}});
    RequestedPartition& requested = request.topics.front().partitions.emplace_back();
    requested.partition_index = PartitionIndex(0);
    requested.leader_epoch = now().leader_epoch;
    requested.partition_epoch = now().partition_epoch;
    for (const int32_t id : isr) requested.new_isr_with_epochs.push_back({BrokerId(id), BrokerEpoch(id)});
    return request;
  }
  AlterPartitionResponse::PartitionData send(const AlterPartitionRequest& request) {
    auto decision = alter_partition(context(), request);
    EXPECT_TRUE(decision.has_value());
    apply(decision->records);
    return decision->response.topics.at(0).partitions.at(0);
  }
};

// Property: a valid ISR is applied to the image and the response has the new state, in both request versions.
TEST(AlterPartition, returns_the_accepted_isr) {
  LedCluster cluster;
  const auto smaller = cluster.send(cluster.request_for({1, 3}));
  EXPECT_EQ(smaller.error_code, ErrorCode::kNone);
  EXPECT_EQ(smaller.isr, brokers_of({1, 3}));
  EXPECT_EQ(smaller.partition_epoch, 1);
  EXPECT_EQ(cluster.now().isr, smaller.isr);
  EXPECT_EQ(cluster.now().leader_epoch, LeaderEpoch(0)) << "an ISR change keeps the leader epoch";
  AlterPartitionRequest version_2 = cluster.request_for({});
  version_2.topics[0].partitions[0].new_isr = brokers_of({1, 3, 2});
  EXPECT_EQ(cluster.send(version_2).isr, brokers_of({1, 3, 2}));
  EXPECT_EQ(cluster.send(cluster.request_for({1, 3, 2})).partition_epoch, 2) << "nothing changed";
}

struct Rejection {
  const char* what;
  std::function<void(AlterPartitionRequest&, RequestedPartition&)> change;
  ErrorCode code;
};

// Property: each invalid request changes nothing and gets the error code that tells the leader whether to wait, retry or give up.
TEST(AlterPartition, each_rejection_has_its_error_code) {
  const Rejection rejections[] = {
      {"later leader epoch", [](auto&, auto& requested) { requested.leader_epoch = LeaderEpoch(2); }, ErrorCode::kNotController},
      {"later partition epoch", [](auto&, auto& requested) { requested.partition_epoch = 9; }, ErrorCode::kNotController},
      {"earlier leader epoch", [](auto&, auto& requested) { requested.leader_epoch = LeaderEpoch(0); },
       ErrorCode::kFencedLeaderEpoch},
      {"earlier partition epoch", [](auto&, auto& requested) { requested.partition_epoch = 0; },
       ErrorCode::kInvalidUpdateVersion},
      {"not the leader",
       [](auto& request, auto&) {
         request.broker_id = BrokerId(3);
         request.broker_epoch = BrokerEpoch(3);
       },
       ErrorCode::kInvalidRequest},
      {"without the leader",
       [](auto&, auto& requested) { requested.new_isr_with_epochs.erase(requested.new_isr_with_epochs.begin()); },
       ErrorCode::kInvalidRequest},
      {"empty ISR", [](auto&, auto& requested) { requested.new_isr_with_epochs.clear(); }, ErrorCode::kInvalidRequest},
      {"not a replica", [](auto&, auto& requested) { requested.new_isr_with_epochs.push_back({BrokerId(4), BrokerEpoch(4)}); },
       ErrorCode::kInvalidRequest},
      {"twice", [](auto&, auto& requested) { requested.new_isr_with_epochs.push_back({BrokerId(2), BrokerEpoch(2)}); },
       ErrorCode::kInvalidRequest},
      {"recovering again", [](auto&, auto& requested) { requested.leader_recovery_state = 1; }, ErrorCode::kInvalidRequest},
      {"no such state", [](auto&, auto& requested) { requested.leader_recovery_state = 7; }, ErrorCode::kInvalidRequest},
      {"restarted since", [](auto&, auto& requested) { requested.new_isr_with_epochs.push_back({BrokerId(3), BrokerEpoch(2)}); },
       ErrorCode::kIneligibleReplica},
      {"fenced", [](auto&, auto& requested) { requested.new_isr_with_epochs.push_back({BrokerId(1), BrokerEpoch(1)}); },
       ErrorCode::kIneligibleReplica},
      {"no such partition", [](auto&, auto& requested) { requested.partition_index = PartitionIndex(7); },
       ErrorCode::kUnknownTopicOrPartition},
      {"no such topic", [](auto& request, auto&) { request.topics[0].topic_id = Uuid{1, 1}; }, ErrorCode::kUnknownTopicId},
  };
  LedCluster cluster;
  cluster.apply(*set_broker_fenced(cluster.context(), BrokerId(1), BrokerEpoch(1), true));
  ASSERT_EQ(cluster.now().leader, BrokerId(2));
  ASSERT_EQ(cluster.now().leader_epoch, LeaderEpoch(1));
  for (const Rejection& rejection : rejections) {
    SCOPED_TRACE(rejection.what);
    AlterPartitionRequest request = cluster.request_for({2});
    rejection.change(request, request.topics[0].partitions[0]);
    const auto decision = alter_partition(cluster.context(), request);
    ASSERT_TRUE(decision.has_value());
    EXPECT_EQ(decision->response.topics.at(0).partitions.at(0).error_code, rejection.code);
    EXPECT_TRUE(decision->records.empty());
  }
  AlterPartitionRequest stale = cluster.request_for({2});
  stale.broker_epoch = BrokerEpoch(9);
  EXPECT_EQ(alter_partition(cluster.context(), stale).error().code(), ErrorCode::kStaleBrokerEpoch);
}

// Property: the ISR change that completes a reassignment replaces a leader that is not a target replica, and the response reports
// it.
TEST(AlterPartition, completing_a_reassignment_can_change_the_leader) {
  LedCluster cluster;
  PartitionChangeRecord move;
  move.topic_id = cluster.image->topic("t")->id;
  move.partition_id = PartitionIndex(0);
  move.replicas = brokers_of({4, 2, 3, 1});
  move.directories = std::vector<Uuid>(4, kDirectoryUnassigned);
  move.adding_replicas = brokers_of({4});
  move.removing_replicas = brokers_of({1});
  cluster.apply({move});
  EXPECT_EQ(cluster.send(cluster.request_for({1, 2, 3, 4})).error_code, ErrorCode::kNewLeaderElected);
  EXPECT_EQ(cluster.now().replicas, brokers_of({4, 2, 3}));
  EXPECT_EQ(cluster.now().isr, brokers_of({2, 3, 4}));
  EXPECT_EQ(cluster.now().leader, BrokerId(4));
  EXPECT_EQ(cluster.now().leader_epoch, LeaderEpoch(1));
}

}  // namespace
}  // namespace weir::metadata
