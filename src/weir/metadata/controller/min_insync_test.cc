// min.insync.replicas as a cluster grows, its effect on the ELR, and feature updates.
#include "weir/metadata/controller/config_checks.h"

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/configs.h"
#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/controller/update_features.h"

namespace weir::metadata {
namespace {

using testing::ElementsAre;

constexpr const char* kNumber = "min.insync.replicas";

// Two brokers that support every feature. A third may join.
struct GrowingCluster : Cluster {
  GrowingCluster() : Cluster(0) {
    apply({FeatureLevelRecord{"metadata.version", 30}});
    for (const int id : {1, 2}) join(id);
  }
  void join(int id, bool knows = true) {
    BrokerRegistrationRequest request;
    request.broker_id = BrokerId(id);
    request.incarnation_id = Uuid{1, static_cast<uint64_t>(id)};
    request.log_dirs = {Uuid{1000, static_cast<uint64_t>(id)}};
    for (const SupportedFeature& feature : registered_features()) {
      if (knows || feature.name != kElrFeature) request.features.push_back({std::string(feature.name), feature.min, feature.max});
    }
    const auto decision = register_broker(context(), request);
    ASSERT_TRUE(decision.has_value()) << decision.error().message();
    apply(decision->records);
    apply(*set_broker_fenced(context(), BrokerId(id), decision->response, false));
  }
  std::string number(ConfigResourceType type, std::string name) const {
    const std::string* value = image->config({type, std::move(name)}).find(kNumber);
    return value == nullptr ? "unset" : *value;
  }
  std::string everywhere() const { return number(ConfigResourceType::kBroker, ""); }
  const Partition& partition(std::string_view topic) const { return *image->topic(topic)->partition(PartitionIndex(0)); }
};

// Property: when the third broker joins, min.insync.replicas becomes 2, and topics with two replicas stay writable with one down.
TEST(ThirdBroker, raises_min_insync_replicas_to_two) {
  GrowingCluster cluster;
  EXPECT_EQ(cluster.everywhere(), "unset");
  CreateTopicsRequest topics{{assigned("one", {{0, {1}}}), assigned("two", {{0, {1, 2}}}), assigned("own", {{0, {1, 2}}})}};
  topics.topics[2].configs.push_back({kNumber, "2"});
  cluster.run(create_topics, topics);
  cluster.join(3);
  EXPECT_EQ(cluster.everywhere(), "2");
  EXPECT_EQ(cluster.number(ConfigResourceType::kTopic, "one"), "unset");
  EXPECT_EQ(cluster.number(ConfigResourceType::kTopic, "two"), "1");
  EXPECT_EQ(cluster.number(ConfigResourceType::kTopic, "own"), "2");
  EXPECT_TRUE(cluster.image->feature_level(kElrFeature) == 1);
  cluster.run(create_topics, CreateTopicsRequest{{topic("default", 1, -1)}});
  EXPECT_EQ(cluster.partition("default").replicas.size(), 3u);
}

// Property: an explicit setting is kept, and removing brokers does not lower the value.
TEST(ThirdBroker, keeps_an_explicit_setting) {
  GrowingCluster cluster;
  cluster.apply({ConfigRecord{4, "", kNumber, "1"}});
  cluster.join(3);
  EXPECT_EQ(cluster.everywhere(), "1");
  cluster.apply({ConfigRecord{4, "", kNumber, "2"}});
  cluster.apply(unregister_broker(cluster.context(), {BrokerId(3)})->records);
  EXPECT_EQ(cluster.everywhere(), "2");
  cluster.join(3);
  EXPECT_EQ(cluster.everywhere(), "2");

  GrowingCluster configured;
  configured.fixed = {{kNumber, "3"}};
  configured.join(3);
  EXPECT_EQ(configured.everywhere(), "3") << "from the configuration file";
}

// Property: ELR is enabled only when every node supports it; min.insync.replicas is raised regardless.
TEST(ThirdBroker, an_old_broker_keeps_elr_disabled) {
  GrowingCluster cluster;
  cluster.join(3, false);
  EXPECT_EQ(cluster.everywhere(), "2");
  EXPECT_EQ(cluster.image->feature_level(kElrFeature), 0);
}

// Property: lowering min.insync.replicas removes the ELR members that are no longer safe. Fails if a later election picks a
// replica that lacks records committed without it.
TEST(MinInsync, lowering_it_clears_the_elr) {
  GrowingCluster cluster;
  cluster.join(3);
  cluster.run(create_topics, CreateTopicsRequest{{assigned("led", {{0, {1, 2, 3}}}), assigned("dark", {{0, {2, 3}}})}});
  for (const int id : {2, 3}) {
    cluster.apply(*set_broker_fenced(cluster.context(), BrokerId(id), cluster.image->broker(BrokerId(id))->epoch, true));
  }
  ASSERT_EQ(cluster.partition("led").elr, brokers_of({3}));
  ASSERT_EQ(cluster.partition("dark").elr, brokers_of({2, 3}));
  IncrementalAlterConfigsRequest request;
  request.resources.push_back({4, "", {{kNumber, 0, "1"}}});
  const auto decision = incremental_alter_configs(cluster.context(), request);
  EXPECT_EQ(decision.response.responses.at(0).error_code, ErrorCode::kNone);
  ASSERT_EQ(decision.records.size(), 2u);
  EXPECT_NE(decision.records.back().as<ConfigRecord>(), nullptr)
      << "the ELR change comes first, in case only a prefix is committed";
  cluster.apply(decision.records);
  EXPECT_THAT(cluster.partition("led").elr, testing::IsEmpty());
  EXPECT_EQ(cluster.partition("dark").elr, brokers_of({2, 3})) << "nothing commits without a leader";
}

// Property: with ELR enabled, a cluster-wide min.insync.replicas must exist and per-broker values are rejected.
TEST(MinInsync, is_cluster_wide_with_elr) {
  GrowingCluster cluster;
  cluster.join(3);
  const auto code = [&](std::string broker, int8_t operation) {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back({4, std::move(broker), {{kNumber, operation, "1"}}});
    return incremental_alter_configs(cluster.context(), request).response.responses.at(0).error_code;
  };
  EXPECT_EQ(code("1", 0), ErrorCode::kInvalidConfig);
  EXPECT_EQ(code("", 1), ErrorCode::kInvalidConfig);
  EXPECT_EQ(code("", 0), ErrorCode::kNone);
}

struct FeatureCase {
  const char* feature;
  int16_t level;
  int8_t type;  // 1 upgrade, 2 safe, 3 unsafe downgrade
  ErrorCode code;
};

// Property: a feature level must be supported by every node, and is lowered only by an explicit, lossless downgrade.
TEST(UpdateFeatures, validates_each_level) {
  GrowingCluster cluster;
  const FeatureCase cases[] = {
      {"metadata.version", 30, 1, ErrorCode::kNone},
      {"metadata.version", 34, 1, ErrorCode::kInvalidUpdateVersion},
      {"metadata.version", 29, 1, ErrorCode::kInvalidUpdateVersion},
      {"metadata.version", 29, 2, ErrorCode::kInvalidUpdateVersion},
      {"group.version", 2, 1, ErrorCode::kInvalidUpdateVersion},
      {"kraft.version", 1, 1, ErrorCode::kInvalidUpdateVersion},
      {"nosuch", 1, 1, ErrorCode::kInvalidUpdateVersion},
      {"eligible.leader.replicas.version", 2, 1, ErrorCode::kInvalidUpdateVersion},
      {"eligible.leader.replicas.version", -1, 2, ErrorCode::kInvalidUpdateVersion},
      {"eligible.leader.replicas.version", 1, 2, ErrorCode::kInvalidUpdateVersion},
      {"eligible.leader.replicas.version", 1, 0, ErrorCode::kInvalidUpdateVersion},
      {"eligible.leader.replicas.version", 1, 1, ErrorCode::kNone},
      {"eligible.leader.replicas.version", 0, 1, ErrorCode::kInvalidUpdateVersion},
      {"eligible.leader.replicas.version", 0, 2, ErrorCode::kNone},
  };
  for (const FeatureCase& given : cases) {
    UpdateFeaturesRequest request;
    request.feature_updates.push_back({.feature = given.feature, .max_version_level = given.level, .upgrade_type = given.type});
    const auto decision = update_features(cluster.context(), request);
    ASSERT_TRUE(decision.has_value());
    EXPECT_EQ(decision->response.error_code, given.code) << given.feature << " " << given.level << " " << int(given.type);
    cluster.apply(decision->records);
  }
  EXPECT_EQ(cluster.everywhere(), "1") << "ELR requires a cluster-wide value";
}

// Property: metadata.version can be lowered if no record would be lost, and a feature may depend on a metadata.version upgrade in
// the same request.
TEST(UpdateFeatures, allows_a_lossless_metadata_downgrade) {
  GrowingCluster cluster;
  cluster.apply({FeatureLevelRecord{"metadata.version", 22}});
  UpdateFeaturesRequest request;
  request.feature_updates.push_back({.feature = std::string(kElrFeature), .max_version_level = 1});
  EXPECT_EQ(update_features(cluster.context(), request)->response.error_code, ErrorCode::kInvalidUpdateVersion);
  request.feature_updates.push_back({.feature = "metadata.version", .max_version_level = 27});
  request.validate_only = true;
  EXPECT_TRUE(update_features(cluster.context(), request)->records.empty());
  request.validate_only = false;
  cluster.apply(update_features(cluster.context(), request)->records);
  EXPECT_EQ(cluster.image->feature_level(kElrFeature), 1);
  request.feature_updates = {{.feature = "metadata.version", .max_version_level = 24, .upgrade_type = 2}};
  EXPECT_EQ(update_features(cluster.context(), request)->response.error_code, ErrorCode::kNone);
  request.feature_updates[0].max_version_level = 22;
  EXPECT_EQ(update_features(cluster.context(), request)->response.error_code, ErrorCode::kInvalidUpdateVersion);
}

}  // namespace
}  // namespace weir::metadata
