// The metadata of a recovered cluster.
#include "weir/metadata/recovery.h"

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/features.h"

namespace weir::metadata {
namespace {

// Four brokers. Node 1 survives, nodes 2 and 3 are lost, and node 4 is kept.
struct ClusterBeforeRecovery : Cluster {
  ClusterBeforeRecovery() : Cluster(4) {
    apply({FeatureLevelRecord{"metadata.version", 30}, FeatureLevelRecord{std::string(kElrFeature), 1},
           ConfigRecord{4, "", "min.insync.replicas", "2"}, ConfigRecord{4, "2", "log.cleaner.threads", "2"}});
    run(create_topics, CreateTopicsRequest{{assigned("in-sync", {{0, {2, 1, 3}}}), assigned("behind", {{0, {2, 1, 3}}}),
                                            assigned("elsewhere", {{0, {2, 3}}}), assigned("missing", {{0, {1, 2}}}),
                                            assigned("on-kept", {{0, {2, 1, 4}}})}});
    for (const auto& [name, isr] : {std::pair("behind", Ids{2, 3}), std::pair("on-kept", Ids{2, 4})}) {
      PartitionChangeRecord change;
      change.topic_id = image->topic(name)->id;
      change.partition_id = PartitionIndex(0);
      change.isr = brokers_of(isr);
      apply({change});
    }
    for (const char* name : {"in-sync", "behind", "on-kept"}) input.local_logs.emplace(name, PartitionIndex(0));
  }
  const Partition& partition(std::string_view name) const { return *image->topic(name)->partition(PartitionIndex(0)); }

  RecoveryInput input{BrokerId(1), {BrokerId(2), BrokerId(3)}, {}};
};

// Property: every partition that may have lost acknowledged records is named, and no other.
TEST(Recovery, names_the_partitions_that_lose_records) {
  const ClusterBeforeRecovery cluster;
  const RecoveredMetadata recovered = recover_metadata(*cluster.image, cluster.input).value();
  EXPECT_EQ(recovered.in_sync, 2u);
  EXPECT_THAT(recovered.out_of_sync, testing::ElementsAre("behind-0"));
  EXPECT_THAT(recovered.empty, testing::ElementsAre("elsewhere-0", "missing-0"));
}

// Property: after a round trip through a snapshot's records, each partition is led by its best remaining replica, in an epoch
// that the lost nodes cannot have used. Fails if a partition stays offline, or an out-of-sync replica is preferred to a complete
// one.
TEST(Recovery, every_partition_gets_its_best_leader) {
  ClusterBeforeRecovery cluster;
  const RecoveredMetadata recovered = recover_metadata(*cluster.image, cluster.input).value();
  cluster.image = std::make_shared<const MetadataImage>();
  cluster.apply(records_of(recovered.image));
  EXPECT_EQ(cluster.image->brokers.size(), 2u);
  EXPECT_TRUE(cluster.image->config({ConfigResourceType::kBroker, "2"}).empty());
  EXPECT_EQ(cluster.image->next_producer_id, ProducerId(kRecoveryProducerIdGap));
  cluster.apply(set_broker_fenced(cluster.context(), BrokerId(1), BrokerEpoch(1), false).value());
  for (const char* name : {"in-sync", "behind", "elsewhere", "missing"}) {
    EXPECT_EQ(cluster.partition(name).leader, BrokerId(1)) << name;
    EXPECT_EQ(cluster.partition(name).replicas, brokers_of({1})) << name;
    EXPECT_GT(cluster.partition(name).leader_epoch, LeaderEpoch(kRecoveryPartitionEpochGap)) << name;
  }
  EXPECT_EQ(cluster.partition("on-kept").leader, kNoBroker);
  cluster.apply(set_broker_fenced(cluster.context(), BrokerId(4), BrokerEpoch(4), false).value());
  EXPECT_EQ(cluster.partition("on-kept").leader, BrokerId(4));
  EXPECT_EQ(cluster.partition("on-kept").replicas, brokers_of({1, 4}));
}

// Property: an in-sync replica on a kept broker is preferred to the survivor's, in either order. Fails if a survivor that was
// down before the others makes that broker truncate acknowledged records.
TEST(Recovery, prefers_a_kept_broker_to_the_survivor) {
  ClusterBeforeRecovery cluster;
  cluster.run(create_topics, CreateTopicsRequest{{assigned("first", {{0, {4, 1, 2}}}), assigned("last", {{0, {1, 2, 4}}})}});
  for (const char* name : {"first", "last"}) cluster.input.local_logs.emplace(name, PartitionIndex(0));
  const RecoveredMetadata recovered = recover_metadata(*cluster.image, cluster.input).value();
  for (const char* name : {"first", "last"})
    EXPECT_EQ(recovered.image.topic(name)->partition(PartitionIndex(0))->isr, brokers_of({4})) << name;
}

// Property: a dedicated controller cannot recover partitions without any broker.
TEST(Recovery, needs_a_broker) {
  const ClusterBeforeRecovery cluster;
  const RecoveryInput input{BrokerId(9), {BrokerId(1), BrokerId(2), BrokerId(3), BrokerId(4)}, {}};
  EXPECT_EQ(recover_metadata(*cluster.image, input).error().code(), ErrorCode::kInvalidRequest);
}

}  // namespace
}  // namespace weir::metadata
