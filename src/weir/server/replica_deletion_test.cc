// Deleted records and keys stay deleted when replicas fail, return and are added. Runs on three simulated brokers.
#include <algorithm>
#include <map>
#include <memory>
#include <string>

#include "weir/server/replica_cluster_test.h"
#include "weir/storage/clean/clean_kit_test.h"
#include "weir/storage/clean/cleaning_pass.h"

namespace weir::server::testing {
namespace {

using replication::PartitionRef;

constexpr Offset kDeleteBefore{15};

void start_with_records(ReplicaCluster& cluster) {
  cluster.script.lost_percent = 0;
  cluster.start_all();
  cluster.world.run_for(3s);
  for (int i = 0; i < 20; ++i) cluster.produce();
  cluster.world.run_for(2s);
}

Task<Result<Offset>> delete_and_wait(PartitionRef leader, Deadline deadline) {
  WEIR_CO_CHECK(co_await leader->delete_records(kDeleteBefore, deadline));
  co_return co_await leader->wait_low_watermark(kDeleteBefore, leader->leader_epoch(), deadline, {});
}

Result<Offset> delete_on_leader(ReplicaCluster& cluster, Duration timeout) {
  const BrokerId leader = cluster.script.controller.partition(0).leader;
  const Deadline deadline = Deadline::at(cluster.node(leader).executor().now() + timeout);
  return cluster.world.run(cluster.node(leader), delete_and_wait(cluster.partition(leader, 0), deadline));
}

BrokerId some_follower(const ReplicaCluster& cluster) {
  return cluster.script.controller.partition(0).leader == BrokerId(3) ? BrokerId(2) : BrokerId(3);
}

// Property: when the low watermark is reached, the new log start offset survives a power failure of the followers, even if the
// leader never returns. Fails if the leader does not wait, or a follower reports an offset that it has not checkpointed.
TEST(ReplicaDeletion, followers_keep_the_start_offset_after_a_power_failure) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    ReplicaCluster cluster(seed, 1);
    start_with_records(cluster);
    const BrokerId leader = cluster.script.controller.partition(0).leader;
    ASSERT_EQ(delete_on_leader(cluster, 5s).value_or(kNoOffset), kDeleteBefore);
    for (const BrokerId id : ReplicaCluster::brokers()) cluster.crash(id);
    for (const BrokerId id : ReplicaCluster::brokers()) {
      if (id == leader) continue;
      cluster.restart(id);
      ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.is_serving(id); }, 10s));
      EXPECT_EQ(cluster.partition(id, 0)->log_start_offset(), kDeleteBefore) << seed;
    }
  }
}

// Property: a deletion waits for a failed follower until it has left the ISR, and that follower rejoins only with the new log
// start offset. Fails if a fenced replica blocks deletions, or can be elected while it still serves the deleted records.
TEST(ReplicaDeletion, an_absent_replica_rejoins_without_the_records) {
  ReplicaCluster cluster(4, 1);
  start_with_records(cluster);
  const BrokerId absent = some_follower(cluster);
  cluster.stop(absent);
  const Result<Offset> early = delete_on_leader(cluster, 100ms);
  ASSERT_FALSE(early);
  EXPECT_EQ(early.error().code(), ErrorCode::kRequestTimedOut);
  EXPECT_EQ(delete_on_leader(cluster, 10s).value_or(kNoOffset), kDeleteBefore);
  ASSERT_EQ(cluster.script.controller.partition(0).isr.size(), 2u);
  cluster.start(absent);
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.script.controller.partition(0).isr.size() == 3; }, 20s));
  EXPECT_EQ(cluster.partition(absent, 0)->saved_start_offset(), kDeleteBefore);
}

// Property: a replica restarts with its checkpointed high watermark. Fails if it takes its whole log as committed, so that
// consumers read, and compaction relies on, records that the next leader may not have.
TEST(ReplicaDeletion, a_restart_commits_no_records) {
  ReplicaCluster cluster(6, 1, 3);
  start_with_records(cluster);
  const BrokerId leader = cluster.script.controller.partition(0).leader;
  const Offset committed = cluster.partition(leader, 0)->high_watermark();
  cluster.stop(some_follower(cluster));
  cluster.produce();
  cluster.world.run_for(3s);
  cluster.stop(leader);
  cluster.start(leader);
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.is_serving(leader); }, 10s));
  ASSERT_GT(cluster.partition(leader, 0)->log_end_offset(), committed);
  EXPECT_EQ(cluster.partition(leader, 0)->high_watermark(), committed);
}

Task<void> append_keyed(PartitionRef leader, std::string key, std::optional<std::string> value) {
  const auto batch = storage::testing::make_keyed({.records = {{std::move(key), std::move(value)}}});
  const auto appended = leader->append(batch, storage::testing::client(), -1);
  EXPECT_TRUE(appended);
  if (appended) EXPECT_TRUE(co_await leader->wait_committed(appended->last_offset, leader->leader_epoch(), Deadline::never()));
}

Task<void> compact_once(runtime::Executor* executor, PartitionRef partition) {
  EXPECT_TRUE(co_await partition->log().flush());
  const auto throttle = std::make_shared<storage::Throttle>();
  throttle->set_rate(1e18);
  const auto pass = std::make_shared<storage::CleaningPass>(storage::PassOptions{.rules = {.delete_retention_ms = 0}}, throttle);
  EXPECT_TRUE(storage::CleanableLog(partition->log()).begin(pass));
  EXPECT_TRUE(co_await pass->finished.wait(*executor));
  EXPECT_TRUE(pass->result);
}

// How many records of the replica, including tombstones, have the key "deleted".
int64_t records_of_deleted_key(ReplicaCluster& cluster, BrokerId id) {
  const PartitionRef replica = cluster.partition(id, 0);
  const auto replayed = cluster.world.run(cluster.node(id), storage::testing::replay(replica->log(), Offset(0)));
  return std::ranges::count(replayed.uncommitted, "deleted", &storage::testing::Consumed::key);
}

// Property: a new replica does not keep a deleted key when it begins to copy from a replica that has not compacted the log, and
// continues from one that has removed the tombstone; also if it restarts in between. Fails if it keeps the first part of its
// copy.
TEST(ReplicaDeletion, an_initial_copy_comes_from_one_replica) {
  constexpr int kLargeRecords = 8;
  const BrokerId uncompacted(1);
  const BrokerId compacted(2);
  const BrokerId added(3);
  for (const bool restarts : {false, true}) {
    SCOPED_TRACE(restarts);
    ReplicaCluster cluster(5, 1, 1);
    ScriptedController& controller = cluster.script.controller;
    cluster.script.lost_percent = 0;
    controller.configure("cleanup.policy", "compact");
    controller.configure("segment.bytes", "1048576");
    controller.assign(0, {uncompacted, compacted});
    cluster.start_all();
    cluster.world.run_for(5s);
    controller.move_leaders(uncompacted);
    cluster.world.run_for(2s);
    const auto append = [&](std::string key, std::optional<std::string> value) {
      cluster.world.run(cluster.node(uncompacted),
                        append_keyed(cluster.partition(uncompacted, 0), std::move(key), std::move(value)));
    };
    const std::string large(600'000, 'x');  // one for each segment and fetch
    append("deleted", "secret");
    for (int i = 0; i < kLargeRecords; ++i) append(std::to_string(i), large);
    append("deleted", std::nullopt);
    for (const char* key : {"first pass", "second pass"}) {
      append(key, large);
      cluster.world.run_for(1s);
      cluster.world.run(cluster.node(compacted),
                        compact_once(&cluster.node(compacted).executor(), cluster.partition(compacted, 0)));
    }
    ASSERT_EQ(records_of_deleted_key(cluster, uncompacted), 2);
    ASSERT_EQ(records_of_deleted_key(cluster, compacted), 0);

    controller.assign(0, {uncompacted, compacted, added});
    const auto has_begun = [&] {
      return cluster.partition(added, 0) && cluster.partition(added, 0)->log_end_offset() > Offset(0);
    };
    ASSERT_TRUE(cluster.world.run_until_true(has_begun, 10s));
    cluster.crash(uncompacted);
    cluster.world.run_for(100ms);
    ASSERT_LT(cluster.partition(added, 0)->log_end_offset(), Offset(kLargeRecords));
    if (restarts) {
      cluster.stop(added);
      cluster.start(added);
    }
    ASSERT_TRUE(cluster.world.run_until_true([&] { return std::ranges::contains(controller.partition(0).isr, added); }, 30s));
    EXPECT_EQ(records_of_deleted_key(cluster, added), 0);
    EXPECT_EQ(cluster.partition(added, 0)->log().noted_high_watermark(), cluster.partition(compacted, 0)->high_watermark());
  }
}

}  // namespace
}  // namespace weir::server::testing
