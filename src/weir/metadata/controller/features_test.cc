#include "weir/metadata/controller/features.h"

#include <gtest/gtest.h>

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/request_decisions.h"
#include "weir/metadata/controller/update_features.h"

namespace weir::metadata {
namespace {

MetadataImage led_by(const ControllerRegistration& leader) {
  MetadataImage image;
  image.controller_id = BrokerId(1);
  image.controllers.set(leader.id, std::make_shared<const ControllerRegistration>(leader));
  return image;
}

// Property: a cluster is classified as Apache Kafka only after its active controller has registered. Fails if a broker in a new
// Weir cluster, whose controller has not registered yet, takes it for Kafka and is cordoned.
TEST(Features, identify_a_weir_controller) {
  EXPECT_EQ(is_led_by_weir(led_by({.id = BrokerId(2)})), std::nullopt);
  EXPECT_EQ(is_led_by_weir(led_by({.id = BrokerId(1)})), false);
  ControllerRegistration ours{.id = BrokerId(1)};
  ours.features.set(std::string(kQuickSessions), FeatureRange{0, 1});
  EXPECT_EQ(is_led_by_weir(led_by(ours)), true);
}

// Controller 1 is active, and controller 2 runs Kafka 4.3.
struct UpgradedCluster : Cluster {
  UpgradedCluster() : Cluster(0) {
    RegisterControllerRecord old;
    old.controller_id = BrokerId(2);
    old.features.push_back({"metadata.version", 7, 30});
    apply({FeatureLevelRecord{"metadata.version", 30}, old});
  }
  // Returns the error message.
  std::string set_version(int16_t level, const Ids& voters = {1}) {
    UpdateFeaturesRequest request;
    const int8_t type = level < image->feature_level("metadata.version") ? 2 : 1;
    request.feature_updates.push_back({.feature = "kraft.version", .max_version_level = 1, .upgrade_type = type});
    request.feature_updates.push_back({.feature = "metadata.version", .max_version_level = level, .upgrade_type = type});
    const auto decision = update_features(context(), request, {brokers_of(voters), 1});
    apply(decision->records);
    return decision->response.error_message.value_or("");
  }
};

// Property: every voter must support a level, and of the levels of 4.4 only 31 can be left again. Fails if a removed controller
// prevents the upgrade.
TEST(Features, upgrade_needs_every_voter) {
  UpgradedCluster cluster;
  EXPECT_THAT(cluster.set_version(33, {1, 2}), testing::HasSubstr("controller 2 supports 7 to 30"));
  EXPECT_THAT(cluster.set_version(33, {1, 3}), testing::HasSubstr("controller 3 has not registered"));
  EXPECT_EQ(cluster.set_version(31), "");
  EXPECT_EQ(cluster.set_version(30), "");
  EXPECT_EQ(cluster.set_version(32), "");
  EXPECT_THAT(cluster.set_version(31), testing::HasSubstr("lose metadata"));
  EXPECT_EQ(cluster.set_version(33), "");
  EXPECT_THAT(cluster.set_version(32), testing::HasSubstr("lose metadata"));
}

// Fails if a record is written that Kafka 4.3 cannot read, or that no controller can apply.
TEST(Features, unregister_a_former_controller) {
  UpgradedCluster cluster;
  const auto unregister = [&](int32_t id) {
    const auto decision = unregister_controller(cluster.context(), {BrokerId(id)});
    if (decision) cluster.apply(decision->records);
    return decision ? ErrorCode::kNone : decision.error().code();
  };
  ASSERT_EQ(cluster.set_version(32), "");
  EXPECT_EQ(unregister(2), ErrorCode::kUnsupportedVersion);
  ASSERT_EQ(cluster.set_version(33), "");
  EXPECT_EQ(unregister(1), ErrorCode::kInvalidRequest);
  EXPECT_EQ(unregister(2), ErrorCode::kNone);
  EXPECT_EQ(unregister(2), ErrorCode::kControllerIdNotRegistered);
}

// Fails if a denial is stored that some broker would ignore.
TEST(Features, acl_ranges_need_their_metadata_version) {
  UpgradedCluster cluster;
  const auto deny = [&](const char* host) {
    CreateAclsRequest request;
    request.creations.push_back({2, "t", 3, "User:a", host, 3, 2});
    return cluster.run(create_acls, request).results.at(0).error_code;
  };
  ASSERT_EQ(cluster.set_version(31), "");
  EXPECT_EQ(deny("10.0.0.0/8"), ErrorCode::kUnsupportedVersion);
  ASSERT_EQ(cluster.set_version(32), "");
  EXPECT_EQ(deny("10.0.0.0/8"), ErrorCode::kNone);
  for (const char* host : {"", "10.0.0.0/33", "fe80::%eth9/10"}) EXPECT_EQ(deny(host), ErrorCode::kInvalidRequest) << host;
}

}  // namespace
}  // namespace weir::metadata
