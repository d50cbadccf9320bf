// Replica placement, through CreateTopics and CreatePartitions.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "weir/metadata/controller/controller_fixture_test.h"

namespace weir::metadata {
namespace {

struct PlacedLoad {
  int replica_spread = 0;  // the largest difference between two brokers
  int leader_spread = 0;
  size_t fewest_racks = SIZE_MAX;  // of any partition
};

PlacedLoad placed_load(const MetadataImage& image, std::string_view name) {
  std::vector<int> replicas(image.brokers.size());
  std::vector<int> leaders(image.brokers.size());
  PlacedLoad load;
  for (const auto& [index, partition] : image.topic(name)->partitions) {
    std::set<std::string> racks;
    for (const BrokerId id : partition->replicas) {
      ++replicas.at(static_cast<size_t>(id.value() - 1));
      racks.insert(image.broker(id)->rack.value_or(""));
    }
    ++leaders.at(static_cast<size_t>(partition->leader.value() - 1));
    EXPECT_EQ(std::set(partition->replicas.begin(), partition->replicas.end()).size(), partition->replicas.size());
    load.fewest_racks = std::min(load.fewest_racks, racks.size());
  }
  load.replica_spread = std::ranges::max(replicas) - std::ranges::min(replicas);
  load.leader_spread = std::ranges::max(leaders) - std::ranges::min(leaders);
  return load;
}

void grow_placed_topic(Cluster& cluster, std::string name, int32_t count) {
  CreatePartitionsRequest request;
  auto& growth = request.topics.emplace_back();
  growth.name = std::move(name);
  growth.count = count;
  growth.assignments.reset();
  ASSERT_EQ(cluster.run(create_partitions, request).results.at(0).error_code, ErrorCode::kNone);
}

// Property: without racks or with racks of equal size, the brokers' numbers of replicas and of leaders differ by at most one, for
// any number of partitions. Fails if followers are chosen by position instead of by load.
TEST(ReplicaPlacer, balances_a_new_topic) {
  for (const int racks : {0, 2, 3}) {
    for (int brokers = std::max(racks, 1); brokers <= 9; brokers += std::max(racks, 1)) {
      for (int factor = 1; factor <= std::min(brokers, 4); ++factor) {
        for (int count = 1; count <= 2 * brokers + 1; ++count) {
          SCOPED_TRACE(fmt::format("{} racks, {} brokers, factor {}, {} partitions", racks, brokers, factor, count));
          Cluster cluster(brokers, racks);
          cluster.run(create_topics, CreateTopicsRequest{{topic("t", count, static_cast<int16_t>(factor))}});
          const PlacedLoad load = placed_load(*cluster.image, "t");
          EXPECT_LE(load.replica_spread, 1);
          EXPECT_LE(load.leader_spread, 1);
          EXPECT_EQ(load.fewest_racks, static_cast<size_t>(std::clamp(racks, 1, factor)));
        }
      }
    }
  }
}

// Property: a topic that grows one partition at a time stays balanced. Fails if CreatePartitions ignores the existing partitions.
TEST(ReplicaPlacer, balances_added_partitions_with_existing_ones) {
  for (const int racks : {0, 2, 3}) {
    Cluster cluster(6, racks);
    cluster.run(create_topics, CreateTopicsRequest{{topic("t", 1, 2)}});
    for (int32_t count = 2; count <= 36; ++count) {
      grow_placed_topic(cluster, "t", count);
      const PlacedLoad load = placed_load(*cluster.image, "t");
      EXPECT_LE(load.leader_spread, 1) << racks << " racks, " << count;
      EXPECT_LE(load.replica_spread, 2) << racks << " racks, " << count;
    }
  }
}

// Property: the partitions of a failed leader move to all other brokers. Fails if a leader always has the same first follower.
TEST(ReplicaPlacer, varies_the_successors_of_a_leader) {
  Cluster cluster(5);
  cluster.run(create_topics, CreateTopicsRequest{{topic("t", 60, 3)}});
  std::map<BrokerId, std::set<BrokerId>> successors;
  for (const auto& [index, partition] : cluster.image->topic("t")->partitions)
    successors[partition->replicas[0]].insert(partition->replicas[1]);
  for (const auto& [leader, others] : successors) EXPECT_EQ(others.size(), 4u) << leader.value();
}

// Property: a broker that is fenced or shutting down counts toward the default replication factor and gets replicas, outside the
// ISR. Fails if a topic that is created during a restart keeps two replicas.
TEST(ReplicaPlacer, uses_brokers_that_are_down) {
  BrokerRegistrationChangeRecord shutting_down;
  shutting_down.broker_id = BrokerId(3);
  shutting_down.broker_epoch = BrokerEpoch(3);
  shutting_down.in_controlled_shutdown = 1;
  for (const MetadataRecord& record : {MetadataRecord(FenceBrokerRecord{BrokerId(3), 3}), MetadataRecord(shutting_down)}) {
    Cluster cluster(3);
    cluster.apply({record});
    ASSERT_EQ(cluster.run(create_topics, CreateTopicsRequest{{topic("t", 2, -1)}}).topics.at(0).replication_factor, 3);
    grow_placed_topic(cluster, "t", 4);
    for (const auto& [index, partition] : cluster.image->topic("t")->partitions) {
      EXPECT_EQ(partition->replicas.at(2), BrokerId(3));
      EXPECT_EQ(partition->isr.size(), 2u);
    }
  }
}

// Property: a rack that is down still gets a replica of each partition. Fails if two replicas share a rack after the outage.
TEST(ReplicaPlacer, keeps_a_rack_that_is_down) {
  Cluster cluster(6, 3);
  cluster.apply({FenceBrokerRecord{BrokerId(3), 3}, FenceBrokerRecord{BrokerId(6), 6}});
  cluster.run(create_topics, CreateTopicsRequest{{topic("t", 12, 3)}});
  const PlacedLoad load = placed_load(*cluster.image, "t");
  EXPECT_EQ(load.fewest_racks, 3u);
  EXPECT_EQ(load.replica_spread, 0);
}

}  // namespace
}  // namespace weir::metadata
