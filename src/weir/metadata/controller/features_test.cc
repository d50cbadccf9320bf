#include "weir/metadata/controller/features.h"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace weir::metadata
