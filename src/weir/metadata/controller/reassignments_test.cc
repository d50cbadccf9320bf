// Partition reassignments from request to completion, and directory assignments.

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/controller/request_decisions.h"

namespace weir::metadata {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Five brokers, with topic "t" on brokers 1, 2 and 3.
struct MoveCluster : Cluster {
  MoveCluster() : Cluster(5) {
    apply({FeatureLevelRecord{"metadata.version", 30}});
    run(create_topics, CreateTopicsRequest{{assigned("t", {{0, {1, 2, 3}}})}});
  }
  const Partition& now() const { return *image->topic("t")->partition(PartitionIndex(0)); }
  ErrorCode move(std::optional<Ids> target, bool may_resize = true, std::string name = "t") {
    AlterPartitionReassignmentsRequest request;
    request.allow_replication_factor_change = may_resize;
    request.topics.push_back({std::move(name), {{PartitionIndex(0), brokers_of(target)}}});
    auto decision = alter_partition_reassignments(context(), request);
    EXPECT_TRUE(decision.has_value());
    apply(decision->records);
    return decision->response.responses.at(0).partitions.at(0).error_code;
  }
  void in_sync(const Ids& isr) {
    PartitionChangeRecord change;
    change.topic_id = image->topic("t")->id;
    change.partition_id = PartitionIndex(0);
    change.isr = brokers_of(isr);
    apply({change});
  }
  void expect(const Ids& replicas, const Ids& adding, const Ids& removing) const {
    EXPECT_EQ(now().replicas, brokers_of(replicas));
    EXPECT_EQ(now().adding_replicas, brokers_of(adding));
    EXPECT_EQ(now().removing_replicas, brokers_of(removing));
    EXPECT_EQ(now().directories.size(), replicas.size());
  }
};

// Property: a partition has both old and new replicas during a reassignment, a second request replaces the first, and canceling
// restores the original replicas. Fails if an adding replica is treated as an original one.
TEST(Reassignments, start_replace_and_cancel) {
  MoveCluster cluster;
  EXPECT_EQ(cluster.move(std::nullopt), ErrorCode::kNoReassignmentInProgress);
  EXPECT_EQ(cluster.move(Ids{4, 2, 3}), ErrorCode::kNone);
  cluster.expect({4, 2, 3, 1}, {4}, {1});
  EXPECT_EQ(cluster.now().directories.front(), (Uuid{1000, 4}));
  EXPECT_EQ(cluster.now().leader_epoch, LeaderEpoch(0)) << "adding a replica keeps the leader epoch";
  EXPECT_EQ(cluster.move(Ids{4, 5, 3}), ErrorCode::kNone);
  cluster.expect({4, 5, 3, 1, 2}, {4, 5}, {1, 2});
  const auto listed = list_partition_reassignments(*cluster.image, {});
  ASSERT_EQ(listed.topics.size(), 1u);
  EXPECT_EQ(listed.topics[0].partitions.at(0).adding_replicas, brokers_of({4, 5}));
  EXPECT_EQ(cluster.move(std::nullopt), ErrorCode::kNone);
  cluster.expect({3, 1, 2}, {}, {});
  EXPECT_EQ(cluster.now().leader_epoch, LeaderEpoch(1)) << "removing replicas bumps the leader epoch";
  EXPECT_THAT(list_partition_reassignments(*cluster.image, {}).topics, IsEmpty());
}

// Property: a reassignment back to the original replicas completes. Fails if it waits for the replica that was being added.
TEST(Reassignments, reassigning_to_the_original_replicas_completes) {
  MoveCluster cluster;
  cluster.move(Ids{4, 2, 3});
  EXPECT_EQ(cluster.move(Ids{1, 2, 3}), ErrorCode::kNone);
  cluster.expect({1, 2, 3}, {}, {});
}

// Property: replicas can be reordered, but not added, on an unregistered broker. Fails if weir cluster elect cannot choose one.
TEST(Reassignments, unregistered_replicas_can_be_reordered) {
  MoveCluster cluster;
  cluster.in_sync({1, 2});
  cluster.apply({UnregisterBrokerRecord{BrokerId(3), BrokerEpoch(3)}});
  EXPECT_EQ(cluster.move(Ids{2, 1, 3}), ErrorCode::kNone);
  cluster.expect({2, 1, 3}, {}, {});
  EXPECT_EQ(cluster.move(Ids{2, 4, 3}), ErrorCode::kInvalidReplicaAssignment);
}

// Property: requests that are invalid or would lose records are rejected.
TEST(Reassignments, invalid_requests_are_rejected) {
  MoveCluster cluster;
  EXPECT_EQ(cluster.move(Ids{1}, true, "nosuch"), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(cluster.move(Ids{}), ErrorCode::kInvalidReplicaAssignment);
  EXPECT_EQ(cluster.move(Ids{1, 1, 2}), ErrorCode::kInvalidReplicaAssignment);
  EXPECT_EQ(cluster.move(Ids{1, 2, 9}), ErrorCode::kInvalidReplicaAssignment);
  EXPECT_EQ(cluster.move(Ids{1, 2}, false), ErrorCode::kInvalidReplicationFactor);
  EXPECT_EQ(cluster.move(Ids{4, 5}), ErrorCode::kNone);
  EXPECT_EQ(cluster.move(Ids{4, 5}, false), ErrorCode::kNone) << "the target replication factor is already 2";
  cluster.in_sync({4});
  EXPECT_EQ(cluster.move(std::nullopt), ErrorCode::kInvalidReplicaAssignment) << "only broker 4 has all records";
  cluster.apply({ConfigRecord{2, "t", "unclean.leader.election.enable", "true"}});
  EXPECT_EQ(cluster.move(std::nullopt), ErrorCode::kNone);
  EXPECT_EQ(cluster.now().recovery_state, LeaderRecoveryState::kRecovering);
  EXPECT_EQ(cluster.now().isr.size(), 1u);
}

// A request from broker 1 that assigns one replica to `directory`.
AssignReplicasToDirsRequest assignment_to(Uuid directory, Uuid topic, int32_t partition = 0) {
  AssignReplicasToDirsRequest request;
  request.broker_id = BrokerId(1);
  request.broker_epoch = BrokerEpoch(1);
  request.directories.push_back({directory, {{topic, {{PartitionIndex(partition)}}}}});
  return request;
}

// Property: the image records the directory of each replica, and a replica in an offline directory leaves the ISR.
TEST(Directories, assignments_are_recorded) {
  MoveCluster cluster;
  const Uuid topic = cluster.image->topic("t")->id;
  const auto code = [&](const AssignReplicasToDirsRequest& request) {
    auto decision = assign_replicas_to_dirs(cluster.context(), request);
    EXPECT_TRUE(decision.has_value());
    cluster.apply(decision->records);
    return decision->response.directories.at(0).topics.at(0).partitions.at(0).error_code;
  };
  EXPECT_EQ(code(assignment_to(Uuid{1000, 1}, Uuid{3, 3})), ErrorCode::kUnknownTopicId);
  EXPECT_EQ(code(assignment_to(Uuid{1000, 1}, topic, 7)), ErrorCode::kUnknownTopicOrPartition);
  AssignReplicasToDirsRequest other = assignment_to(Uuid{1000, 4}, topic);
  other.broker_id = BrokerId(4);
  EXPECT_EQ(assign_replicas_to_dirs(cluster.context(), other).error().code(), ErrorCode::kStaleBrokerEpoch);
  other.broker_epoch = BrokerEpoch(4);
  EXPECT_EQ(code(other), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(code(assignment_to(Uuid{1000, 1}, topic)), ErrorCode::kNone);
  EXPECT_EQ(cluster.now().isr.size(), 3u);
  EXPECT_EQ(code(assignment_to(Uuid{8, 8}, topic)), ErrorCode::kNone);
  EXPECT_EQ(cluster.now().directories.front(), (Uuid{8, 8}));
  EXPECT_EQ(cluster.now().isr, brokers_of({2, 3}));
  EXPECT_EQ(cluster.now().leader, BrokerId(2));
}

// Property: a replica recreated on a new disk is not mistaken for the lost one, even as the last known leader.
TEST(Directories, a_replica_on_a_new_disk_is_not_elected) {
  MoveCluster cluster;
  cluster.apply({FeatureLevelRecord{std::string(kElrFeature), 1}});
  cluster.run(create_topics, CreateTopicsRequest{{assigned("single", {{0, {1}}})}});
  cluster.apply(*set_broker_fenced(cluster.context(), BrokerId(1), BrokerEpoch(1), true));
  RegisterBrokerRecord record;
  record.broker_id = BrokerId(1);
  record.broker_epoch = BrokerEpoch(1);
  record.log_dirs = {Uuid{2000, 1}};
  cluster.apply({record});
  const auto single = [&]() -> const Partition& { return *cluster.image->topic("single")->partition(PartitionIndex(0)); };
  cluster.apply(*set_broker_fenced(cluster.context(), BrokerId(1), BrokerEpoch(1), false));
  EXPECT_EQ(single().leader, kNoBroker) << "its directory is offline";
  cluster.apply(
      assign_replicas_to_dirs(cluster.context(), assignment_to(Uuid{2000, 1}, cluster.image->topic("single")->id))->records);
  EXPECT_EQ(single().leader, kNoBroker);
  cluster.apply(*set_broker_fenced(cluster.context(), BrokerId(1), BrokerEpoch(1), false));
  EXPECT_EQ(single().leader, kNoBroker) << "only an unclean election may elect it";
}

// Property: a broker that was the last in-sync replica and returns with a new disk is not elected in place of a replica that has
// records, even by an unclean election and even if its directory was never reported. Afterward, its new directory is recorded.
TEST(Directories, an_empty_replica_yields_to_one_with_records) {
  for (const bool has_elr : {false, true}) {
    for (const Uuid old_directory : {Uuid{1000, 1}, kDirectoryUnassigned}) {
      MoveCluster cluster;
      if (has_elr) cluster.apply({FeatureLevelRecord{std::string(kElrFeature), 1}});
      const Uuid topic = cluster.image->topic("t")->id;
      PartitionChangeRecord change;
      change.topic_id = topic;
      change.partition_id = PartitionIndex(0);
      change.isr = brokers_of({1});
      change.directories = {old_directory, Uuid{1000, 2}, Uuid{1000, 3}};
      cluster.apply({change});
      for (const int id : {3, 2, 1}) cluster.apply(*set_broker_fenced(cluster.context(), BrokerId(id), BrokerEpoch(id), true));
      RegisterBrokerRecord old;
      old.broker_id = BrokerId(1);
      old.broker_epoch = BrokerEpoch(1);
      old.log_dirs = {Uuid{1000, 1}};
      old.end_points.push_back({"PLAINTEXT", "n1", 9092, 0});
      cluster.apply({old, ConfigRecord{2, "t", "unclean.leader.election.enable", "true"}});

      BrokerRegistrationRequest request;
      request.broker_id = BrokerId(1);
      request.incarnation_id = Uuid{4, 4};
      request.listeners.push_back({"PLAINTEXT", "n1", 9092, 0});
      request.features = {{"metadata.version", 7, 30}, {std::string(kElrFeature), 0, 1}};
      request.log_dirs = {Uuid{2000, 1}};
      const Decision<BrokerEpoch> registered = register_broker(cluster.context(), request).value();
      cluster.apply(registered.records);
      AssignReplicasToDirsRequest assignment = assignment_to(Uuid{2000, 1}, topic);
      assignment.broker_epoch = registered.response;
      cluster.apply(assign_replicas_to_dirs(cluster.context(), assignment)->records);
      cluster.apply(*set_broker_fenced(cluster.context(), BrokerId(1), registered.response, false));
      EXPECT_EQ(cluster.now().leader, kNoBroker);

      cluster.apply(*set_broker_fenced(cluster.context(), BrokerId(2), BrokerEpoch(2), false));
      EXPECT_EQ(cluster.now().leader, BrokerId(2));
      cluster.apply(assign_replicas_to_dirs(cluster.context(), assignment)->records);
      EXPECT_EQ(cluster.now().directories.front(), (Uuid{2000, 1}));
      EXPECT_EQ(cluster.now().isr, brokers_of({2}));
    }
  }
}

// Property: an unregistered broker loses its leaderships, and leaves every ISR that has other members.
TEST(Brokers, unregistering_moves_leadership) {
  MoveCluster cluster;
  cluster.apply(unregister_broker(cluster.context(), {BrokerId(1)})->records);
  EXPECT_EQ(cluster.now().leader, BrokerId(2));
  EXPECT_EQ(cluster.now().isr, brokers_of({2, 3}));
  EXPECT_EQ(cluster.image->broker(BrokerId(1)), nullptr);
  EXPECT_EQ(unregister_broker(cluster.context(), {BrokerId(1)}).error().code(), ErrorCode::kBrokerIdNotRegistered);
}

}  // namespace
}  // namespace weir::metadata
