// Elections, eligible leaders and reassignments of one partition, case by case.
#include "weir/metadata/controller/partition_change.h"

#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/features.h"

namespace weir::metadata {
namespace {

struct ElectionCase {
  const char* what;
  // Now. Replicas are 1, 2, 3 unless said otherwise.
  Ids isr;
  Ids elr = {};
  Ids last = {};
  int32_t leader = 1;
  Ids dead = {};
  int64_t min = 2;
  bool eligible = true;  // the feature is finalized
  bool unclean = false;
  // Wished.
  std::optional<Ids> new_isr = {};
  int32_t restarted = -1;
  Election election = Election::kOnline;
  // Then.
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

// Property: who leads, who is in sync and who is eligible follow from who is alive, as the header says.
// Fails when an election passes over a complete replica, or eligible ones are kept while records can be committed without them.
TEST(PartitionChange, elections_and_eligible_leaders) {
  const ElectionCase cases[] = {
      {.what = "the leader stays though another is preferred",
       .isr = {1, 2, 3},
       .leader = 2,
       .then_leader = 2,
       .then_isr = {1, 2, 3}},
      {.what = "the preferred one leads on request",
       .isr = {1, 2, 3},
       .leader = 2,
       .election = Election::kPreferred,
       .then_leader = 1,
       .then_isr = {1, 2, 3}},
      {.what = "but not out of sync",
       .isr = {2, 3},
       .leader = 2,
       .election = Election::kPreferred,
       .then_leader = 2,
       .then_isr = {2, 3}},
      {.what = "the next in the order of replicas",
       .isr = {3, 2, 1},
       .dead = {1},
       .new_isr = Ids{3, 2},
       .then_leader = 2,
       .then_isr = {3, 2}},
      {.what = "who left below the minimum is eligible",
       .isr = {1, 2},
       .dead = {2},
       .new_isr = Ids{1},
       .then_leader = 1,
       .then_isr = {1},
       .then_elr = {2}},
      {.what = "who left above it is not",
       .isr = {1, 2, 3},
       .dead = {3},
       .new_isr = Ids{1, 2},
       .then_leader = 1,
       .then_isr = {1, 2}},
      {.what = "nor while the feature is off",
       .isr = {1, 2},
       .dead = {2},
       .eligible = false,
       .new_isr = Ids{1},
       .then_leader = 1,
       .then_isr = {1}},
      {.what = "the last one gone is eligible and remembered",
       .isr = {1},
       .elr = {2},
       .dead = {1, 2},
       .new_isr = Ids{},
       .then_leader = -1,
       .then_elr = {1, 2},
       .then_last = {1}},
      {.what = "without the feature it stays in sync",
       .isr = {1},
       .dead = {1, 2},
       .eligible = false,
       .new_isr = Ids{},
       .then_leader = -1,
       .then_isr = {1}},
      {.what = "an eligible one that lives leads alone",
       .isr = {},
       .elr = {1, 2},
       .last = {1},
       .leader = -1,
       .dead = {1},
       .then_leader = 2,
       .then_isr = {2},
       .then_elr = {1}},
      {.what = "enough in sync again: nobody is eligible",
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
      {.what = "the last leader waits while an eligible one may come back",
       .isr = {},
       .elr = {2},
       .last = {1},
       .leader = -1,
       .dead = {2},
       .then_leader = -1,
       .then_elr = {2},
       .then_last = {1}},
      {.what = "and leads when there is none",
       .isr = {},
       .last = {1},
       .leader = -1,
       .then_leader = 1,
       .then_isr = {1},
       .recovering = true},
      {.what = "if it lives", .isr = {}, .last = {1}, .leader = -1, .dead = {1}, .then_leader = -1, .then_last = {1}},
      {.what = "the last complete one restarts uncleanly: it is remembered",
       .isr = {3},
       .leader = -1,
       .dead = {3},
       .restarted = 3,
       .then_leader = -1,
       .then_last = {3}},
      {.what = "an unclean election only where the topic allows it",
       .isr = {},
       .elr = {1},
       .last = {1},
       .leader = -1,
       .dead = {1},
       .unclean = true,
       .then_leader = 2,
       .then_isr = {2},
       .recovering = true},
      {.what = "or somebody asks for it",
       .isr = {1},
       .leader = -1,
       .dead = {1, 2},
       .eligible = false,
       .election = Election::kUnclean,
       .then_leader = 3,
       .then_isr = {3},
       .recovering = true},
      {.what = "never while a complete one lives",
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

// Property: a reassignment ends when all new replicas are in sync, and never shrinks the in-sync set more than it has to.
TEST(PartitionChange, reassignments_end_when_the_new_replicas_are_in_sync) {
  const MoveCase moves[] = {
      {"not yet", {3, 1, 2}, {3}, {1}, {1, 2}, {3, 1, 2}, {1, 2}},
      {"now", {3, 1, 2}, {3}, {1}, {1, 2, 3}, {3, 2}, {2, 3}, true},
      {"one of two is not enough", {2, 3, 1}, {2, 3}, {1}, {1, 2}, {2, 3, 1}, {1, 2}},
      {"fewer copies: all that remain", {1, 2, 3}, {}, {3}, {1, 3}, {1, 2, 3}, {1, 3}},
      {"fewer copies, all there", {1, 2, 3}, {}, {3}, {1, 2, 3}, {1, 2}, {1, 2}, true},
      {"never without anybody in sync", {1, 2, 3}, {}, {1, 2}, {1, 2}, {1, 2, 3}, {1, 2}},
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
    EXPECT_NE(change->leader, BrokerId(-2)) << "who leaves must hear it from a new epoch";
  }
}

// Property: who lost the directory with the replica does not lead, though it lives. Fails when a new, empty disk passes for the
// old.
TEST(PartitionChange, a_replaced_disk_does_not_lead) {
  Cluster cluster(2);
  Partition now;
  now.replicas = now.isr = brokers_of({1, 2});
  now.directories = {Uuid{1000, 1}, Uuid{1000, 2}};
  PartitionRules rules{.image = *cluster.image};
  EXPECT_TRUE(rules.may_lead(now, BrokerId(1)));
  now.directories[0] = Uuid{5, 5};
  EXPECT_FALSE(rules.may_lead(now, BrokerId(1)));
  now.directories[0] = kDirectoryLost;
  EXPECT_FALSE(rules.may_lead(now, BrokerId(1)));
  EXPECT_TRUE(rules.may_lead(now, BrokerId(2)));
  rules.leaving = BrokerId(2);
  EXPECT_FALSE(rules.may_lead(now, BrokerId(2)));
}

// Property: nobody waits for a leader who has no replica any more. Fails when a move that ends without a leader remembers the
// former.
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

// Property: brokers older than 3.6 hear of a smaller in-sync set by a new leader epoch, newer ones keep theirs.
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
    EXPECT_FALSE(change->directories.has_value()) << "the record has no place for them";
  }
}

}  // namespace
}  // namespace weir::metadata
