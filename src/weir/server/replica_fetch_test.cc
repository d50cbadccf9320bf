// Replication between brokers over the simulated network, with faults.
#include <algorithm>

#include "weir/server/replica_cluster_test.h"

namespace weir::server::testing {
namespace {

// WEIR_ROBUST_ROUNDS=20 multiplies the number of seeds by 20.
uint64_t seeds(uint64_t usual) {
  const char* const factor = std::getenv("WEIR_ROBUST_ROUNDS");
  return factor == nullptr ? usual : usual * std::strtoull(factor, nullptr, 10);
}

// Property: records appended by a leader are committed on three brokers, whose logs are byte-identical. Fails if a follower is
// not woken for new records, or modifies them.
TEST(ReplicaCluster, followers_replicate_the_leader_log) {
  ReplicaCluster cluster(1);
  cluster.start_all();
  cluster.world.run_for(3s);
  for (int i = 0; i < 20; ++i) {
    cluster.produce();
    cluster.world.run_for(20ms);
  }
  cluster.world.run_for(2s);
  EXPECT_EQ(cluster.difference(), "");
  EXPECT_EQ(cluster.acknowledged().size(), 60u);
}

// Property: a broker deletes a replica that is reassigned away, and replicates it in full when it is assigned again. Fails if the
// old log is never deleted, or is mistaken for part of the new replica.
TEST(ReplicaCluster, follows_reassignments) {
  ReplicaCluster cluster(2);
  cluster.start_all();
  cluster.world.run_for(3s);
  const std::vector<BrokerId> all = cluster.script.controller.partition(0).replicas;
  for (const std::vector<BrokerId>& replicas :
       {std::vector{all[0], all[1]}, std::vector{all[2], all[1]}, std::vector{all[1]}, all}) {
    cluster.produce();
    cluster.world.run_for(1s);
    cluster.script.controller.assign(0, replicas);
    cluster.world.run_for(3s);
    for (const BrokerId id : all) EXPECT_EQ(static_cast<bool>(cluster.partition(id, 0)), std::ranges::contains(replicas, id));
  }
  cluster.produce();
  cluster.world.run_for(2s);
  EXPECT_EQ(cluster.difference(), "");
  EXPECT_EQ(cluster.acknowledged().size(), 15u);
}

// Property: the replicas of an empty partition stay in sync. Fails if a leader that learns of the partition while a fetch is
// waiting never records the follower's position.
TEST(ReplicaCluster, keeps_new_idle_partitions_in_sync) {
  ReplicaCluster cluster(3);
  cluster.start_all();
  cluster.world.run_for(10s);
  for (size_t i = 0; i < 40; ++i) {
    cluster.script.controller.add_partition_like(i % 3);
    cluster.world.run_for(1s + cluster.script.some(1s));
  }
  cluster.world.run_for(60s);
  EXPECT_EQ(cluster.difference(), "");
}

// Injects one temporary fault at a time: a restart or power failure, a network partition from the controller or another broker,
// or a leader change.
class FaultInjector {
 public:
  explicit FaultInjector(ReplicaCluster& cluster) : cluster_(cluster), prng_(cluster.world.stream("cluster", "trouble")) {}

  void inject() {
    const BrokerId one = cluster_.any();
    runtime::SimWorld& world = cluster_.world;
    switch (prng_.below(5)) {
      case 0: return restart(one);
      case 1: return restart(cluster_.script.controller.partition(0).leader);
      case 2:
        cluster_.script.cut_off = one;
        world.run_for(some(4s));
        cluster_.script.cut_off = kNoBroker;
        return settle();
      case 3: {
        const BrokerId other = cluster_.any();
        if (one != other) world.network().cut_both(cluster_.node(one).id(), cluster_.node(other).id());
        world.run_for(some(4s));
        return world.network().mend_all();
      }
      default: cluster_.script.controller.move_leaders(one);
    }
  }

 private:
  Duration some(Duration most) { return Duration(prng_.between(0, most.count())); }
  // Waits until the other brokers know that it is back and have synced the records that it lacks.
  void settle() { cluster_.world.run_for(3s); }
  void restart(BrokerId id) {
    if (id == kNoBroker || !cluster_.is_serving(id)) return;
    const bool is_clean = prng_.chance(30);
    if (is_clean) {
      cluster_.stop(id);
    } else {
      cluster_.crash(id);
    }
    cluster_.world.run_for(some(4s));
    if (is_clean) {
      cluster_.start(id);
    } else {
      cluster_.restart(id);
    }
    settle();
  }

  ReplicaCluster& cluster_;
  Prng prng_;
};

void keep_producing(ReplicaCluster* cluster, const bool* is_over) {
  if (*is_over) return;
  cluster->produce();
  cluster->world.at(cluster->script.some(100ms), [=] { keep_producing(cluster, is_over); });
}

// Property: after power failures, lost connections and leader changes, no record acknowledged with acks=all is missing and all
// replicas are byte-identical. Fails if a follower is credited with unsynced records, a former leader keeps diverging records, or
// a lagging replica stays in the ISR.
TEST(ReplicaCluster, loses_no_acknowledged_record) {
  for (uint64_t seed = 1; seed <= seeds(10); ++seed) {
    SCOPED_TRACE(seed);
    ReplicaCluster cluster(seed);
    cluster.start_all();
    cluster.world.run_for(3s);
    bool is_over = false;
    keep_producing(&cluster, &is_over);
    FaultInjector faults(cluster);
    for (int i = 0; i < 10; ++i) {
      faults.inject();
      cluster.world.run_for(500ms);
    }
    is_over = true;
    cluster.world.run_for(40s);
    // Write a record in the last epoch, so that every replica knows that epoch.
    cluster.produce();
    cluster.world.run_for(2s);
    EXPECT_EQ(cluster.difference(), "");
    EXPECT_GT(cluster.acknowledged().size(), 100u);
  }
}

}  // namespace
}  // namespace weir::server::testing
