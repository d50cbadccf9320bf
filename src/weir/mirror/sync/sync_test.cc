// The plans, applied with the controller's decisions.
#include "weir/admin/mirror_messages.h"
#include "weir/metadata/controller/configs.h"
#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/mirror_changes.h"
#include "weir/metadata/controller/request_decisions.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/removed_users.h"
#include "weir/mirror/sync/plan.h"
#include "weir/mirror/sync/recovery_plan.h"

namespace weir::mirror {
namespace {

class MirrorSync : public testing::Test {
 protected:
  using enum metadata::MirrorChange::Kind;
  using enum MirrorPhase;
  static constexpr Uuid kId{7, 7};

  MirrorSync() {
    protocol::RegisterBrokerRecord broker;
    broker.broker_id = BrokerId(1);
    broker.fenced = false;
    broker.features.push_back({std::string(metadata::kMirrorFeature), 0, 1});
    local.apply({broker});
    mirror.name = "old";
    mirror.id = {1, 1};
    EXPECT_EQ(apply(change_of(mirror, kCreate)), ErrorCode::kNone);
  }

  static SourceTopic source(std::string name, Uuid id, size_t partitions = 1, TextMap config = {}) {
    const auto topic = std::make_shared<client::Topic>();
    topic->name = std::move(name);
    topic->id = id;
    topic->partitions.resize(partitions);
    return {topic, std::move(config)};
  }
  ErrorCode apply(const metadata::MirrorChange& change) {
    const auto records = metadata::decide_mirror_change(local.context(), metadata::MirrorChange::decode(change.encode()));
    if (records) local.apply(*records);
    return records ? ErrorCode::kNone : records.error().code();
  }
  SyncPlan apply(SyncPlan plan) {
    for (const auto& change : plan.changes) EXPECT_EQ(apply(change), ErrorCode::kNone);
    return plan;
  }
  SyncPlan sync(const std::vector<SourceTopic>& topics) { return apply(plan_topics(local.context().configs(), mirror, topics)); }
  MirrorTopic state() const { return metadata::find_mirror_topic(*local.image, kId).value(); }
  ErrorCode move(MirrorTopic seen, MirrorPhase phase) {
    return apply({.kind = kSetPhase, .mirror = mirror.name, .mirror_id = mirror.id, .topics = {std::move(seen)}, .phase = phase});
  }
  void promote() {
    for (const MirrorPhase phase : {kStopping, kPromoted}) EXPECT_EQ(move(state(), phase), ErrorCode::kNone);
  }
  ErrorCode delete_topic() {
    protocol::DeleteTopicsRequest request;
    request.topic_names = {"t"};
    return local.run(metadata::delete_topics, request).responses.at(0).error_code;
  }

  metadata::Cluster local{0};
  MirrorDefinition mirror;
};

// Fails if such a source is not mirrored, or if the retention of this cluster applies to the copy.
TEST_F(MirrorSync, copies_a_topic_whose_source_lacks_describe_configs) {
  SourceTopic topic = source("t", kId, 2);
  topic.config_error = ErrorCode::kUnsupportedVersion;
  const SyncPlan plan = sync({topic});
  ASSERT_EQ(plan.findings.skipped.size(), 1U);
  EXPECT_FALSE(plan.findings.skipped.front().is_error);
  EXPECT_EQ(*local.image->topic_config("t").find("retention.ms"), "-1");
  EXPECT_TRUE(sync({topic}).changes.empty());
}

// Fails if a broker default of the source is lost, a replication option is copied, or an unchanged source causes writes.
TEST_F(MirrorSync, copies_effective_configuration) {
  SourceTopic topic = source("t", kId, 2, {{"retention.ms", "-1"}, {"min.insync.replicas", "2"}, {"segment.bytes", "100"}});
  EXPECT_EQ(sync({topic}).findings.skipped.size(), 2U);
  ASSERT_EQ(local.image->topic_config("t").size(), 1U);
  EXPECT_EQ(*local.image->topic_config("t").find("retention.ms"), "-1");
  EXPECT_TRUE(sync({topic}).changes.empty());

  topic = source("t", kId, 3);
  topic.config_error = ErrorCode::kTopicAuthorizationFailed;
  sync({topic});
  EXPECT_EQ(local.image->topic(kId)->partition_count(), 3);
  EXPECT_EQ(local.image->topic_config("t").size(), 1U);
}

// The options of Kafka 4.4: those of tiered storage are local, and a dead-letter topic remains one.
TEST_F(MirrorSync, classifies_newer_options) {
  const TextMap config{
      {"errors.deadletterqueue.group.enable", "true"}, {"remote.copy.lag.bytes", "5"}, {"remote.copy.lag.ms", "5"}};
  const SyncPlan plan = sync({source("t", kId, 1, config)});
  EXPECT_EQ(std::ranges::count(plan.findings.skipped, false, &admin::MirrorSkip::needs_attention), 2);
  ASSERT_EQ(local.image->topic_config("t").size(), 1U);
  EXPECT_TRUE(local.image->topic_config("t").contains("errors.deadletterqueue.group.enable"));
}

// Fails if many findings exceed a metadata record or are dropped in silence, or if they outlast the mirror.
TEST_F(MirrorSync, stores_findings) {
  SyncFindings findings{{{"group", "excluded", "expected"}}, {}};
  findings.skipped.resize(5000, {"group", "a\nb", "hidden", true});
  metadata::MirrorChange change = change_of(mirror, kSaveFindings);
  change.config["groups"] = findings.encode();
  EXPECT_EQ(apply(change), ErrorCode::kNone);
  const SyncFindings stored = SyncFindings::decode(metadata::find_mirror_findings(*local.image, mirror.id, "groups"));
  EXPECT_EQ(stored.skipped.at(0), findings.skipped.back());
  EXPECT_TRUE(stored.warnings.at(0).starts_with(std::to_string(4999 - stored.skipped.size())));
  EXPECT_EQ(apply(change_of(mirror, kDelete)), ErrorCode::kNone);
  EXPECT_EQ(metadata::find_mirror_findings(*local.image, mirror.id, "groups"), "");
}

// A missing or recreated source topic keeps its copy, and one without an ID gets a local ID.
TEST_F(MirrorSync, identifies_topics) {
  sync({source("t", kId), source("old", kZeroUuid), source("__weir_sql_catalog", {8, 8})});
  ASSERT_EQ(local.image->topics_by_name.size(), 2U);
  EXPECT_FALSE(local.image->topic("old")->id.is_zero());
  const SyncPlan plan = sync({source("t", {9, 9}, 5)});
  EXPECT_TRUE(plan.copied.empty() && state().is_orphaned && plan.findings.skipped.at(0).is_error);
  EXPECT_EQ(local.image->topic(kId)->partition_count(), 1);
  EXPECT_EQ(plan.findings.skipped.size(), 1U);
  EXPECT_EQ(plan.findings.warnings.size(), 1U);
  // A broker that was behind has reported it.
  sync({source("t", kId)});
  EXPECT_EQ(delete_topic(), ErrorCode::kPolicyViolation);
}

// Fails if a step can be skipped or undone, if epochs differ afterwards, or if a promoted and deleted topic returns.
TEST_F(MirrorSync, promotes_with_one_epoch) {
  sync({source("t", kId, 2)});
  apply({.updates = {{kId, PartitionIndex(1), LeaderEpoch(0), "state", true}}});
  const MirrorTopic before = state();
  EXPECT_EQ(move(before, kPromoted), ErrorCode::kInvalidUpdateVersion);
  EXPECT_EQ(delete_topic(), ErrorCode::kPolicyViolation);
  EXPECT_EQ(apply(change_of(mirror, kDelete)), ErrorCode::kPolicyViolation);
  promote();
  EXPECT_EQ(move(before, kStopping), ErrorCode::kInvalidUpdateVersion);
  EXPECT_EQ(state().promotion_epochs, std::vector{LeaderEpoch(3)});
  for (const auto& [index, partition] : local.image->topic(kId)->partitions) EXPECT_EQ(partition->leader_epoch, LeaderEpoch(3));
  EXPECT_EQ(delete_topic(), ErrorCode::kNone);
  EXPECT_TRUE(sync({source("t", kId, 2)}).changes.empty());
  EXPECT_EQ(apply(change_of(mirror, kDelete)), ErrorCode::kNone);
  EXPECT_TRUE(local.image->config({metadata::ConfigResourceType::kBroker, ""}).empty());
}

// The next coordinator knows the kind from the metadata, and writes no second record. An open recovery stays open.
TEST_F(MirrorSync, records_a_promotion_once) {
  sync({source("t", kId)});
  MirrorTopic stopping = state();
  stopping.is_clean = true;
  EXPECT_EQ(move(stopping, kStopping), ErrorCode::kNone);
  const std::vector<admin::MirrorTopicStatus> topics{{"t", kStopping, {{.local_end = Offset(9), .is_ready = true}}}};
  const Recovery drill{.id = {3, 3}, .kind = RecoveryKind::kBucket, .number = 1, .is_open = true};
  Recovery recovery = plan_promotion(*local.image, mirror, {drill}, topics, due_phases(mirror, topics), {});
  EXPECT_TRUE(recovery.is_clean());
  EXPECT_EQ(recovery.topics.at(0).partitions.at(0).offset, Offset(9));
  recovery.id = promotion_id(mirror, {4, 4});
  const Recoveries stored = parse_recoveries(entries_to_add({drill}, {recovery}));
  ASSERT_NE(open_recovery(stored), nullptr);
  EXPECT_EQ(open_recovery(stored)->id, drill.id);
  EXPECT_TRUE(plan_promotion(*local.image, mirror, stored, topics, due_phases(mirror, topics), {}).topics.empty());
}

// A topic that may be in use becomes read-only only on request, and never in a cycle.
TEST_F(MirrorSync, attaches_only_older_copies) {
  SourceTopic topic = source("t", kId);
  sync({topic});
  promote();
  mirror.name = "back";
  mirror.id = {2, 2};
  EXPECT_FALSE(plan_attachments(*local.image, mirror, {topic}, false));
  EXPECT_EQ(plan_attachments(*local.image, mirror, {topic}, true)->size(), 1U);
  topic.state.emplace().generation = 1;
  EXPECT_TRUE(plan_attachments(*local.image, mirror, {topic}, true)->empty());
  topic.state->phase = kPromoted;
  topic.state->generation = 2;
  metadata::MirrorChange create = change_of(mirror, kCreate);
  create.topics = plan_attachments(*local.image, mirror, {topic}, false).value();
  EXPECT_EQ(apply(create), ErrorCode::kNone);
  EXPECT_EQ(state().phase, kAttached);
  EXPECT_EQ(apply(change_of(mirror, kDelete)), ErrorCode::kNone);
  EXPECT_FALSE(state().is_read_only());
  EXPECT_EQ(state().generation, 1);
}

// Fails if an ACL that existed locally is removed with the source's.
TEST_F(MirrorSync, removes_only_copied_acls) {
  local.apply({protocol::AccessControlEntryRecord{{5, 5}, 2, "t", 3, "User:a", "*", 3, 3}});
  const SyncPlan plan =
      apply(plan_acls(*local.image, mirror, {{2, "t", 3, "User:a", "*", 3, 3}, {2, "t", 3, "User:b", "*", 3, 3}}));
  EXPECT_EQ(plan.findings.skipped.size(), 2U);
  EXPECT_EQ(local.image->acls.size(), 2U);
  apply(plan_acls(*local.image, mirror, {}));
  ASSERT_EQ(local.image->acls.size(), 1U);
  EXPECT_TRUE(local.image->acls.contains(Uuid{5, 5}));
}

// Fails if a permission that is revoked after a failback remains on the standby.
TEST_F(MirrorSync, adopts_equal_acls_with_sql) {
  protocol::RegisterBrokerRecord broker;
  broker.broker_id = BrokerId(1);
  broker.features.push_back({std::string(metadata::kMirrorFeature), 0, 2});
  local.apply({broker});
  mirror.name = "back";
  mirror.id = {1, 2};
  mirror.copies_sql = true;
  ASSERT_EQ(apply(change_of(mirror, kCreate)), ErrorCode::kNone);
  local.apply({protocol::AccessControlEntryRecord{{5, 5}, 2, "t", 3, "User:a", "*", 3, 3},
               protocol::AccessControlEntryRecord{{5, 6}, 2, "t", 3, "User:b", "*", 3, 3}});
  const std::vector<client::AclBinding> source = {{2, "t", 3, "User:a", "*", 3, 3}};
  EXPECT_EQ(apply(plan_acls(*local.image, mirror, source)).findings.warnings,
            std::vector<std::string>{"an ACL of User:b on t exists only on this cluster, and is kept"});
  EXPECT_TRUE(plan_acls(*local.image, mirror, source).changes.empty());
  apply(plan_acls(*local.image, mirror, {}));
  ASSERT_EQ(local.image->acls.size(), 1U);
  EXPECT_TRUE(local.image->acls.contains(Uuid{5, 6}));
}

// Fails if a new user of the standby would inherit the permissions that a removed user has left on the source.
TEST_F(MirrorSync, marks_the_removed_users_of_the_source) {
  const std::vector<client::AclBinding> source = {{2, "t", 3, "User:a", "*", 3, 3}, {2, "t", 3, "User:b", "*", 3, 3}};
  const client::UserDirectory weir{.users = {}, .has_details = true, .removed = {"b"}};
  const client::UserDirectory kafka{.users = {{.name = "b", .mechanisms = {}}}};
  for (const auto& [users, removed] : {std::pair(weir, "b"), std::pair(kafka, "a")}) {
    apply(plan_acls(*local.image, mirror, source, users));
    EXPECT_EQ(metadata::removed_users(*local.image), std::vector<std::string>{removed});
    EXPECT_TRUE(plan_acls(*local.image, mirror, source, users).changes.empty());
    apply(plan_acls(*local.image, mirror, {}, users));
    EXPECT_TRUE(metadata::removed_users(*local.image).empty());
  }
}

class MirrorUsers : public MirrorSync {
 protected:
  // Replaces the previous one.
  void add_local_user(Uuid id) {
    if (local.image->scram.size() > 0) remove_local_user();
    protocol::UserScramCredentialRecord record;
    record.name = "a";
    record.mechanism = 1;
    record.weir_user = id;
    local.apply({record});
  }
  void remove_local_user() { local.apply({protocol::RemoveUserScramCredentialRecord{.name = "a", .mechanism = 1}}); }
  // Returns whether the local user has the permission of the source's.
  bool follows(Uuid source_id, std::vector<MirroredUser> known_to_source = {}) {
    const client::UserDirectory users{
        .users = {{.name = "a", .mechanisms = {}, .id = source_id}}, .has_details = true, .mirrored = std::move(known_to_source)};
    const std::vector<client::AclBinding> acls = {{2, "t", 3, "User:a", "*", 3, 3}};
    apply(plan_acls(*local.image, mirror, acls, users));
    EXPECT_TRUE(plan_acls(*local.image, mirror, acls, users).changes.empty());
    return local.image->acls.size() == 1;
  }
};

// Fails if the password of a user that the source has removed gets the permissions of the next user of that name.
TEST_F(MirrorUsers, a_stale_user_gets_no_permissions_until_it_is_replaced) {
  add_local_user({9, 1});
  EXPECT_TRUE(follows({8, 1}));
  EXPECT_FALSE(follows({8, 2}));
  EXPECT_FALSE(follows({8, 2}));
  remove_local_user();
  EXPECT_TRUE(follows({8, 2}));
  EXPECT_TRUE(metadata::removed_users(*local.image).empty());
  add_local_user({9, 2});
  EXPECT_TRUE(follows({8, 2}));
}

TEST_F(MirrorUsers, a_failback_notices_a_user_that_the_standby_has_replaced) {
  add_local_user({9, 1});
  const MirroredUser at_promotion{local.image->cluster_id, "a", {9, 1}, {8, 1}};
  EXPECT_FALSE(follows({8, 2}, {at_promotion}));
  remove_local_user();
  add_local_user({9, 2});
  EXPECT_TRUE(follows({8, 2}, {at_promotion}));
}

// Fails if a user that was created after the last copy gets the permissions that the standby has of its predecessor.
TEST_F(MirrorUsers, a_failback_notices_a_user_that_the_primary_has_replaced) {
  add_local_user({9, 2});
  EXPECT_FALSE(follows({8, 1}, {{local.image->cluster_id, "a", {9, 1}, {8, 1}}}));
}

TEST_F(MirrorUsers, a_failback_accepts_a_user_that_was_created_after_the_promotion) {
  add_local_user({9, 1});
  EXPECT_TRUE(follows({8, 1}, {{local.image->cluster_id, "a", {9, 1}, {}}}));
}

// Fails if it is deleted as revoked, although the standby has never had that user, or kept although the standby has removed it.
TEST_F(MirrorUsers, a_failback_keeps_only_the_permissions_of_a_newer_user) {
  add_local_user({9, 2});
  local.apply({protocol::AccessControlEntryRecord{{5, 5}, 2, "t", 3, "User:a", "*", 3, 3}});
  const auto is_kept = [&](Uuid known_id, ReplacedOn seen_by_source) {
    const client::UserDirectory users{.users = {{.name = "a", .mechanisms = {}, .id = {8, 1}}},
                                      .has_details = true,
                                      .mirrored = {{local.image->cluster_id, "a", known_id, {8, 1}, seen_by_source}}};
    return plan_failback_acls(*local.image, mirror, {}, {}, users).doubtful.empty();
  };
  EXPECT_TRUE(is_kept({9, 2}, ReplacedOn::kSource));
  EXPECT_TRUE(is_kept({9, 1}, ReplacedOn::kNeither));
  EXPECT_FALSE(is_kept({9, 2}, ReplacedOn::kLocal));
  EXPECT_FALSE(is_kept({9, 2}, ReplacedOn::kNeither));
}

TEST_F(MirrorUsers, the_acls_that_a_removed_user_has_left_are_withheld) {
  add_local_user({9, 1});
  apply(
      plan_acls(*local.image, mirror, {{2, "t", 3, "User:a", "*", 3, 3}}, {.users = {}, .has_details = true, .removed = {"a"}}));
  EXPECT_EQ(local.image->acls.size(), 0U);
}

// Fails if changes between two rounds, as during a pause, count as the same user's.
TEST_F(MirrorUsers, both_users_must_be_replaced_between_two_rounds) {
  EXPECT_TRUE(follows({8, 1}));
  add_local_user({9, 1});
  EXPECT_FALSE(follows({8, 2}));
  add_local_user({9, 2});
  EXPECT_TRUE(follows({8, 2}));
  add_local_user({9, 3});
  EXPECT_TRUE(follows({8, 3}));
  add_local_user({9, 4});
  EXPECT_FALSE(follows({8, 3}));
}

// Fails if the next local user inherits the ACLs, which the mirror copies again.
TEST_F(MirrorUsers, a_user_that_only_the_standby_has_removed_is_marked) {
  add_local_user({9, 1});
  EXPECT_TRUE(follows({8, 1}));
  remove_local_user();
  EXPECT_TRUE(follows({8, 1}));
  EXPECT_EQ(metadata::removed_users(*local.image), std::vector<std::string>{"a"});
}

// Fails if the ACLs that an earlier release has left for a name count as created in advance.
TEST_F(MirrorSync, earlier_acls_without_a_user_count_as_those_of_a_removed_one) {
  local.apply({protocol::AccessControlEntryRecord{{5, 5}, 2, "t", 3, "User:old", "*", 3, 3},
               protocol::AccessControlEntryRecord{{5, 6}, 2, "t", 3, "User:*", "*", 3, 3}});
  EXPECT_EQ(metadata::removed_users(*local.image), std::vector<std::string>{"old"});
  protocol::CreateAclsRequest request;
  request.creations.push_back({2, "t", 3, "User:new", "*", 3, 3});
  ASSERT_EQ(local.run(metadata::create_acls, request).results.at(0).error_code, ErrorCode::kNone);
  EXPECT_EQ(metadata::removed_users(*local.image), std::vector<std::string>{"old"});
}

// Fails if a user gets a permission without the denial that restricts it on the source.
TEST_F(MirrorSync, withholds_acls_under_an_address_range) {
  const SyncPlan plan = apply(
      plan_acls(*local.image, mirror,
                {{2, "t", 3, "User:a", "10.0.0.0/8", 3, 2}, {2, "t", 3, "User:a", "*", 3, 3}, {2, "t", 3, "User:b", "*", 3, 3}}));
  ASSERT_EQ(local.image->acls.size(), 1U);
  EXPECT_EQ(local.image->acls.begin()->value.principal, "User:b");
  EXPECT_TRUE(plan.findings.skipped.at(0).needs_attention);
}

// Neither deleting a key nor replacing the whole configuration removes a mirror, and an older broker prevents one.
TEST_F(MirrorSync, protects_its_state) {
  protocol::IncrementalAlterConfigsRequest removal;
  removal.resources.push_back({4, "", {{std::string(metadata::kMirrorDefinitionPrefix) + "old", 1, std::nullopt}}});
  EXPECT_EQ(local.run(metadata::incremental_alter_configs, removal).responses.at(0).error_code, ErrorCode::kInvalidRequest);
  protocol::AlterConfigsRequest replacement;
  replacement.resources.push_back({4, "", {}});
  EXPECT_EQ(local.run(metadata::alter_configs, replacement).responses.at(0).error_code, ErrorCode::kNone);
  EXPECT_TRUE(metadata::has_mirrors(*local.image));
  EXPECT_FALSE(metadata::decide_mirror_change(metadata::Cluster(1).context(), change_of(mirror, kCreate)));
}

// Each condition of a clean promotion blocks it alone, and copied offsets are limited and have no epoch.
TEST_F(MirrorSync, waits_for_an_idle_source) {
  const client::PartitionKey key{"t", PartitionIndex(0)};
  const std::vector<admin::MirrorTopicStatus> topics{{"t", kMirroring, {{.local_end = Offset(9), .is_ready = true}}}};
  SourceEnds ends;
  const auto obstacles = [&](int64_t stable, int64_t high, Duration at) {
    observe_ends(ends, {{key, Offset(stable)}}, {{key, Offset(high)}}, MonoTime() + at, MonoTime() + at);
    return promotion_obstacles(topics, ends);
  };
  EXPECT_EQ(obstacles(9, 9, 10s), "not yet idle on the source: t-0");
  EXPECT_EQ(obstacles(8, 9, 15s), "open transaction on the source: t-0");
  EXPECT_EQ(obstacles(9, 9, 15s), "");
  EXPECT_EQ(obstacles(20, 20, 16s), "not yet idle on the source: t-0");
  EXPECT_EQ(obstacles(20, 20, 21s), "not completely copied: t-0");
  EXPECT_EQ(translate_offsets({{key, {Offset(15), LeaderEpoch(57), "m"}}}, commit_limits(topics, ends)).at(key),
            (client::Committed{Offset(9), kNoLeaderEpoch, "m"}));
  observe_ends(ends, {}, {}, MonoTime(), MonoTime());
  EXPECT_EQ(promotion_obstacles(topics, ends), "missing or unavailable on the source: t-0");
}

// Text survives nested encoding, and literal secrets are never part of a definition.
TEST_F(MirrorSync, encodes_definitions) {
  std::vector<std::string> ignored;
  mirror.topics = " a\\n\n=\"größe\"\r\\";
  mirror.source_config = admin::source_config_of("/f", "sasl.jaas.config=M required password=\"p\";\r\nacks=1", ignored).value();
  EXPECT_EQ(mirror.source_config, (SourceConfig{{"sasl.jaas.config", "${file:/f:sasl.jaas.config}"}}));
  EXPECT_EQ(ignored, std::vector<std::string>{"acks"});
  EXPECT_FALSE(admin::has_literal_secret("sasl.jaas.config", "M required password=\"${file:/p}\";"));
  EXPECT_EQ(admin::MirrorArguments::decode(admin::MirrorArguments{mirror}.encode()).definition, mirror);
}

}  // namespace
}  // namespace weir::mirror
