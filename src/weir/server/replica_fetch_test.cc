// Brokers that follow one another over the wire, through failures.
#include "weir/server/replica_cluster_test.h"

namespace weir::server::testing {
namespace {

// WEIR_ROBUST_ROUNDS=20 runs that many times more seeds than a plain ctest does.
uint64_t seeds(uint64_t usual) {
  const char* const factor = std::getenv("WEIR_ROBUST_ROUNDS");
  return factor == nullptr ? usual : usual * std::strtoull(factor, nullptr, 10);
}

// Property: what a leader takes is committed on three brokers, and their logs are the same bytes. Fails when a follower is not
// told of new records, or patches them.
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

// Property: a broker that keeps no copy of a partition any more deletes it, and one that is given one again makes it whole. Fails
// when its log stays for ever, or what was there before is taken for a part of the new copy.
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
    for (const BrokerId id : all)
      EXPECT_EQ(static_cast<bool>(cluster.partition(id, 0)), replication::contains_broker(replicas, id));
  }
  cluster.produce();
  cluster.world.run_for(2s);
  EXPECT_EQ(cluster.difference(), "");
  EXPECT_EQ(cluster.acknowledged().size(), 15u);
}

// What goes wrong for some time, one broker at a time: a power cut, a cut from the controller or from another broker, another
// leader.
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
  // The others have heard that it is back, and synced what they alone had meanwhile.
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

// Property: nothing that was acknowledged with acks=all is missing, and all replicas are the same bytes in the end, after power
// cuts, lost connections and changes of leaders. Fails when a follower counts for what it has not synced, a demoted leader keeps
// its own records, or somebody who lags stays in the in-sync set.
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
    // A record of the last epoch, so that every replica knows it.
    cluster.produce();
    cluster.world.run_for(2s);
    EXPECT_EQ(cluster.difference(), "");
    EXPECT_GT(cluster.acknowledged().size(), 100u);
  }
}

}  // namespace
}  // namespace weir::server::testing
