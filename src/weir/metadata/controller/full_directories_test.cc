// Leadership, ISR and placement decisions for brokers with full log directories.
#include "weir/metadata/controller/full_directories.h"

#include "weir/metadata/controller/broker_sessions.h"
#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/controller/request_decisions.h"

namespace weir::metadata {
namespace {

// Three brokers with min.insync.replicas=2. Broker 1 leads "t", which has three replicas, and "single", which has one.
struct FullDiskCluster : Cluster {
  FullDiskCluster() : Cluster(3) {
    apply({FeatureLevelRecord{"metadata.version", 30}, FeatureLevelRecord{std::string(kElrFeature), 1},
           ConfigRecord{4, "", "min.insync.replicas", "2"}});
    run(create_topics, CreateTopicsRequest{{assigned("t", {{0, {1, 2, 3}}}), assigned("single", {{0, {1}}})}});
    sessions.begin(*image, MonoTime());
  }
  ControllerContext informed() {
    ControllerContext result = context();
    result.full = &sessions.full_directories();
    return result;
  }
  // Returns the number of records that the heartbeat causes.
  size_t report(int id, bool is_full) {
    BrokerHeartbeatRequest request;
    request.broker_id = BrokerId(id);
    request.broker_epoch = BrokerEpoch(id);
    if (is_full) request.weir_full_log_dirs = image->broker(BrokerId(id))->log_dirs;
    const auto decision = sessions.heartbeat(context(), request, MonoTime());
    apply(decision.value().records);
    return decision.value().records.size();
  }
  const Partition& partition(std::string_view name) const { return *image->topic(name)->partition(PartitionIndex(0)); }

  BrokerSessions sessions{9s};
};

// Property: a full replica gives up its leadership and leaves the ISR in a new leader epoch, unless it is the only replica. Fails
// if the epoch stays, in which case the leader keeps waiting for the replica, or if each heartbeat writes records.
TEST(FullDirectories, a_full_replica_leaves_the_isr) {
  FullDiskCluster leader;
  leader.report(1, true);
  EXPECT_EQ(leader.partition("t").leader, BrokerId(2));
  EXPECT_EQ(leader.partition("t").isr, brokers_of(Ids{2, 3}));
  EXPECT_EQ(leader.partition("single").leader, BrokerId(1));
  EXPECT_EQ(leader.report(1, true), 0U);

  FullDiskCluster follower;
  follower.report(3, true);
  EXPECT_EQ(follower.partition("t").leader, BrokerId(1));
  EXPECT_EQ(follower.partition("t").isr, brokers_of(Ids{1, 2}));
  EXPECT_EQ(follower.partition("t").leader_epoch, LeaderEpoch(1));
}

// Property: a full replica stays in an ISR that needs it, and leads only as the last resort. Fails if a preferred election
// returns the leadership to it before it has space, or if full disks leave the partition without a leader.
TEST(FullDirectories, a_full_replica_leads_only_as_the_last_resort) {
  FullDiskCluster cluster;
  cluster.report(3, true);
  cluster.report(1, true);
  EXPECT_EQ(cluster.partition("t").leader, BrokerId(2));
  EXPECT_EQ(cluster.partition("t").isr, brokers_of(Ids{1, 2}));
  EXPECT_TRUE(rebalance_leaders(cluster.informed()).empty());
  cluster.report(1, false);
  EXPECT_EQ(rebalance_leaders(cluster.informed()).size(), 1U);
  cluster.report(1, true);
  EXPECT_EQ(cluster.report(2, true), 0U) << "no in-sync replica has space";
  cluster.apply(set_broker_fenced(cluster.informed(), BrokerId(2), BrokerEpoch(2), true).value());
  EXPECT_EQ(cluster.partition("t").leader, BrokerId(1));
}

// Property: a new partition gets a replica on a full broker only if its replication factor requires it, and never its leader.
// Fails if placement ignores the reports, or if a full disk prevents topics with three replicas.
TEST(FullDirectories, new_partitions_avoid_a_full_broker) {
  FullDiskCluster cluster;
  cluster.report(1, true);
  cluster.apply(create_topics(cluster.informed(), CreateTopicsRequest{{topic("two", 6, 2), topic("three", 6, 3)}}).records);
  for (const auto& entry : cluster.image->topic("two")->partitions)
    EXPECT_THAT(entry.value->replicas, testing::UnorderedElementsAre(BrokerId(2), BrokerId(3)));
  for (const auto& entry : cluster.image->topic("three")->partitions) {
    EXPECT_EQ(entry.value->replicas.size(), 3U);
    EXPECT_NE(entry.value->leader, BrokerId(1));
  }
}

// Property: on a broker with several directories, only the replicas of the full one count as full. Fails if one full disk moves
// the leaderships of the others.
TEST(FullDirectories, distinguishes_the_directories_of_a_broker) {
  Broker broker;
  broker.id = BrokerId(1);
  broker.log_dirs = {Uuid{1000, 1}, Uuid{1000, 2}};
  FullDirectories full;
  full.set(broker.id, {broker.log_dirs[0]});
  EXPECT_TRUE(full.is_full(broker, broker.log_dirs[0]));
  EXPECT_FALSE(full.is_full(broker, broker.log_dirs[1]));
  EXPECT_FALSE(full.is_full(broker, kDirectoryUnassigned));
  full.set(broker.id, broker.log_dirs);
  EXPECT_TRUE(full.is_full(broker, kDirectoryUnassigned));
}

}  // namespace
}  // namespace weir::metadata
