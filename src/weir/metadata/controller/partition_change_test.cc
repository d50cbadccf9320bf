// Table-driven tests of elections, the ELR and reassignments of one partition.
#include "weir/metadata/controller/partition_change.h"

#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/features.h"

namespace weir::metadata {
namespace {

struct ElectionCase {
  const char* what;
  // The initial state. The replicas are 1, 2 and 3.
  Ids isr;
  Ids elr = {};
  Ids last = {};
  int32_t leader = 1;
  Ids dead = {};
  int64_t min = 2;
  bool eligible = true;  // the feature is finalized
  bool unclean = false;
  // The update.
  std::optional<Ids> new_isr = {};
  int32_t restarted = -1;
  Election election = Election::kOnline;
  // The expected state.
  int32_t then_leader = 1;
  Ids then_isr = {};
  Ids then_elr = {};
  Ids then_last = {};
  bool recovering = false;
};

Partition partition_of(const ElectionCase& given) {
  Partition partition;
  partition.replicas = brokers_of({1, 2, 3});
  partition.directories.assign(3, kDirectoryUnassigned);
  partition.isr = brokers_of(given.isr);
  partition.elr = brokers_of(given.elr);
  partition.last_known_elr = brokers_of(given.last);
  partition.leader = BrokerId(given.leader);
  return partition;
}

Cluster cluster_of(const ElectionCase& given) {
  Cluster cluster(3);
  cluster.apply({FeatureLevelRecord{"metadata.version", 30}, TopicRecord{"t", Uuid{9, 9}}});
  if (given.eligible) cluster.apply({FeatureLevelRecord{std::string(kElrFeature), 1}});
  for (const int32_t id : given.dead) cluster.apply({FenceBrokerRecord{BrokerId(id), id}});
  const Partition now = partition_of(given);
  PartitionRecord record;
  record.partition_id = PartitionIndex(0);
  record.topic_id = Uuid{9, 9};
  record.replicas = now.replicas;
  record.directories = now.directories;
  record.isr = now.isr;
  record.eligible_leader_replicas = now.elr;
  record.last_known_elr = now.last_known_elr;
  record.leader = now.leader;
  record.leader_epoch = LeaderEpoch(0);
  record.partition_epoch = 0;
  cluster.apply({record});
  return cluster;
}

Partition after(Cluster& cluster, const ElectionCase& given) {
  const Topic& topic = *cluster.image->topic("t");
  PartitionRules rules = partition_rules(cluster.context(), topic);
  rules.min_insync_replicas = given.min;
  rules.unclean_election = given.unclean;
  PartitionUpdate update;
  update.isr = brokers_of(given.new_isr);
  update.unclean_restart = BrokerId(given.restarted);
  update.election = given.election;
  const auto change = change_partition(rules, topic.id, PartitionIndex(0), *topic.partition(PartitionIndex(0)), update);
  if (change) cluster.apply({*change});
  return *cluster.image->topic("t")->partition(PartitionIndex(0));
}

// Property: the leader, ISR and ELR follow from the available brokers, as partition_change.h specifies. Fails if an election
// skips a complete replica, or the ELR is kept while records can commit without its members.
TEST(PartitionChange, elections_and_eligible_leaders) {
  const ElectionCase cases[] = {
      {.what = "the leader stays although another replica is preferred",
       .isr = {1, 2, 3},
       .leader = 2,
       .then_leader = 2,
       .then_isr = {1, 2, 3}},
      {.what = "the preferred replica leads on request",
       .isr = {1, 2, 3},
       .leader = 2,
       .election = Election::kPreferred,
       .then_leader = 1,
       .then_isr = {1, 2, 3}},
      {.what = "a preferred replica outside the ISR is not elected",
       .isr = {2, 3},
       .leader = 2,
       .election = Election::kPreferred,
       .then_leader = 2,
       .then_isr = {2, 3}},
      {.what = "the next ISR member in replica order is elected",
       .isr = {3, 2, 1},
       .dead = {1},
       .new_isr = Ids{3, 2},
       .then_leader = 2,
       .then_isr = {3, 2}},
      {.what = "leaving the ISR below the minimum joins the ELR",
       .isr = {1, 2},
       .dead = {2},
       .new_isr = Ids{1},
       .then_leader = 1,
       .then_isr = {1},
       .then_elr = {2}},
      {.what = "leaving the ISR at the minimum does not join the ELR",
       .isr = {1, 2, 3},
       .dead = {3},
       .new_isr = Ids{1, 2},
       .then_leader = 1,
       .then_isr = {1, 2}},
      {.what = "the ELR stays empty while the feature is off",
       .isr = {1, 2},
       .dead = {2},
       .eligible = false,
       .new_isr = Ids{1},
       .then_leader = 1,
       .then_isr = {1}},
      {.what = "the last ISR member joins the ELR and is the last known leader",
       .isr = {1},
       .elr = {2},
       .dead = {1, 2},
       .new_isr = Ids{},
       .then_leader = -1,
       .then_elr = {1, 2},
       .then_last = {1}},
      {.what = "without the feature the last member stays in the ISR",
       .isr = {1},
       .dead = {1, 2},
       .eligible = false,
       .new_isr = Ids{},
       .then_leader = -1,
       .then_isr = {1}},
      {.what = "an available ELR member becomes the leader and only ISR member",
       .isr = {},
       .elr = {1, 2},
       .last = {1},
       .leader = -1,
       .dead = {1},
       .then_leader = 2,
       .then_isr = {2},
       .then_elr = {1}},
      {.what = "the ELR is cleared when the ISR reaches the minimum",
       .isr = {2},
       .elr = {1},
       .leader = 2,
       .new_isr = Ids{2, 3},
       .then_leader = 2,
       .then_isr = {2, 3}},
      {.what = "an unclean restart ends eligibility",
       .isr = {2},
       .elr = {1},
       .leader = 2,
       .restarted = 1,
       .then_leader = 2,
       .then_isr = {2}},
      {.what = "the last known leader is not elected while the ELR has members",
       .isr = {},
       .elr = {2},
       .last = {1},
       .leader = -1,
       .dead = {2},
       .then_leader = -1,
       .then_elr = {2},
       .then_last = {1}},
      {.what = "the last known leader is elected when the ELR is empty",
       .isr = {},
       .last = {1},
       .leader = -1,
       .then_leader = 1,
       .then_isr = {1},
       .recovering = true},
      {.what = "unless it is fenced", .isr = {}, .last = {1}, .leader = -1, .dead = {1}, .then_leader = -1, .then_last = {1}},
      {.what = "the last complete replica is remembered after an unclean restart",
       .isr = {3},
       .leader = -1,
       .dead = {3},
       .restarted = 3,
       .then_leader = -1,
       .then_last = {3}},
      {.what = "an unclean election where the topic allows it",
       .isr = {},
       .elr = {1},
       .last = {1},
       .leader = -1,
       .dead = {1},
       .unclean = true,
       .then_leader = 2,
       .then_isr = {2},
       .recovering = true},
      {.what = "an unclean election on request",
       .isr = {1},
       .leader = -1,
       .dead = {1, 2},
       .eligible = false,
       .election = Election::kUnclean,
       .then_leader = 3,
       .then_isr = {3},
       .recovering = true},
      {.what = "no unclean election while a complete replica is available",
       .isr = {1, 3},
       .dead = {1},
       .unclean = true,
       .new_isr = Ids{3},
       .election = Election::kUnclean,
       .then_leader = 3,
       .then_isr = {3},
       .then_elr = {1}},
  };
  for (const ElectionCase& given : cases) {
    SCOPED_TRACE(given.what);
    Cluster cluster = cluster_of(given);
    const Partition then = after(cluster, given);
    EXPECT_EQ(then.leader, BrokerId(given.then_leader));
    EXPECT_EQ(then.isr, brokers_of(given.then_isr));
    EXPECT_EQ(then.elr, brokers_of(given.then_elr));
    EXPECT_EQ(then.last_known_elr, brokers_of(given.then_last));
    EXPECT_EQ(then.recovery_state == LeaderRecoveryState::kRecovering, given.recovering);
    EXPECT_EQ(then.leader_epoch, LeaderEpoch(given.leader == given.then_leader ? 0 : 1));
  }
}

struct MoveCase {
  const char* what;
  Ids replicas, adding, removing, isr;
  Ids then_replicas, then_isr;
  bool ends = false;
};

// Property: a reassignment completes when all adding replicas are in sync, and does not shrink the ISR more than necessary.
TEST(PartitionChange, reassignments_end_when_the_new_replicas_are_in_sync) {
  const MoveCase moves[] = {
      {"not yet", {3, 1, 2}, {3}, {1}, {1, 2}, {3, 1, 2}, {1, 2}},
      {"now", {3, 1, 2}, {3}, {1}, {1, 2, 3}, {3, 2}, {2, 3}, true},
      {"one of two is not enough", {2, 3, 1}, {2, 3}, {1}, {1, 2}, {2, 3, 1}, {1, 2}},
      {"fewer replicas: one is not in sync", {1, 2, 3}, {}, {3}, {1, 3}, {1, 2, 3}, {1, 3}},
      {"fewer replicas: all are in sync", {1, 2, 3}, {}, {3}, {1, 2, 3}, {1, 2}, {1, 2}, true},
      {"never with an empty ISR", {1, 2, 3}, {}, {1, 2}, {1, 2}, {1, 2, 3}, {1, 2}},
  };
  for (const MoveCase& move : moves) {
    SCOPED_TRACE(move.what);
    const Cluster cluster(3);
    Partition now;
    now.replicas = brokers_of(move.replicas);
    now.directories.assign(now.replicas.size(), kDirectoryUnassigned);
    now.adding_replicas = brokers_of(move.adding);
    now.removing_replicas = brokers_of(move.removing);
    now.isr = brokers_of(move.isr);
    now.leader = BrokerId(1);
    const PartitionRules rules{.image = *cluster.image};
    const auto change = change_partition(rules, Uuid{9, 9}, PartitionIndex(0), now, {});
    ASSERT_EQ(change.has_value(), move.ends);
    if (!change) continue;
    EXPECT_EQ(change->replicas, brokers_of(move.then_replicas));
    EXPECT_EQ(change->isr.value_or(now.isr), brokers_of(move.then_isr));
    EXPECT_TRUE(change->adding_replicas.value_or(std::vector<BrokerId>()).empty());
    EXPECT_TRUE(change->removing_replicas.value_or(std::vector<BrokerId>()).empty());
    EXPECT_NE(change->leader, BrokerId(-2)) << "removing a replica bumps the leader epoch";
  }
}

// Property: an unfenced broker cannot lead a replica whose directory it has lost. Fails if a new, empty disk is mistaken for the
// old one.
TEST(PartitionChange, a_replaced_disk_does_not_lead) {
  Cluster cluster(2);
  Partition now;
  now.replicas = now.isr = brokers_of({1, 2});
  now.directories = {Uuid{1000, 1}, Uuid{1000, 2}};
  PartitionRules rules{.image = *cluster.image};
  EXPECT_TRUE(rules.is_acceptable_leader(now, BrokerId(1)));
  now.directories[0] = Uuid{5, 5};
  EXPECT_FALSE(rules.is_acceptable_leader(now, BrokerId(1)));
  now.directories[0] = kDirectoryLost;
  EXPECT_FALSE(rules.is_acceptable_leader(now, BrokerId(1)));
  EXPECT_TRUE(rules.is_acceptable_leader(now, BrokerId(2)));
  rules.fencing = BrokerId(2);
  EXPECT_FALSE(rules.is_acceptable_leader(now, BrokerId(2)));
}

// Property: the last known leader is always a current replica. Fails if a reassignment that ends without a leader remembers a
// removed one.
TEST(PartitionChange, the_last_leader_is_a_replica) {
  Cluster cluster(2);
  cluster.apply({FeatureLevelRecord{std::string(kElrFeature), 1}, FenceBrokerRecord{BrokerId(2), 2}});
  Partition now;
  now.replicas = now.isr = brokers_of(Ids{1, 2});
  now.directories.assign(2, kDirectoryUnassigned);
  now.leader = BrokerId(1);
  PartitionUpdate update;
  update.replicas = update.isr = brokers_of(Ids{2});
  const auto gone = change_partition({.image = *cluster.image}, Uuid{9, 9}, PartitionIndex(0), now, update);
  ASSERT_TRUE(gone.has_value());
  EXPECT_EQ(gone->leader, kNoBroker);
  EXPECT_FALSE(gone->last_known_elr.has_value());
  now.replicas = now.isr = brokers_of(Ids{2});
  now.directories.resize(1);
  now.leader = kNoBroker;
  const auto restarted =
      change_partition({.image = *cluster.image}, Uuid{9, 9}, PartitionIndex(0), now, {.unclean_restart = BrokerId(2)});
  ASSERT_TRUE(restarted.has_value());
  EXPECT_EQ(restarted->last_known_elr, brokers_of(Ids{2}));
}

// Property: an ISR shrink bumps the leader epoch only for a metadata.version before Kafka 3.6.
TEST(PartitionChange, isr_shrink_bumps_the_epoch_only_in_old_clusters) {
  for (const int16_t version : {11, 12}) {
    Cluster cluster(2);
    cluster.apply({FeatureLevelRecord{"metadata.version", version}});
    Partition now;
    now.replicas = now.isr = brokers_of({1, 2});
    now.directories.assign(2, kDirectoryMigrating);
    now.leader = BrokerId(1);
    PartitionUpdate update;
    update.isr = brokers_of({1});
    const auto change = change_partition({.image = *cluster.image}, Uuid{9, 9}, PartitionIndex(0), now, update);
    ASSERT_TRUE(change.has_value());
    EXPECT_EQ(change->leader, BrokerId(version < 12 ? 1 : -2));
    EXPECT_FALSE(change->directories.has_value()) << "this record version has no directories";
  }
}

}  // namespace
}  // namespace weir::metadata
