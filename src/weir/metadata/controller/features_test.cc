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

// Property: a cluster counts as Apache Kafka's only when its leading controller has said who it is.
// Fails when a broker of a cluster that has just begun, whose controller has not registered yet, takes it for Kafka's and is
// cordoned.
TEST(Features, identify_a_weir_controller) {
  EXPECT_EQ(is_led_by_weir(led_by({.id = BrokerId(2)})), std::nullopt);
  EXPECT_EQ(is_led_by_weir(led_by({.id = BrokerId(1)})), false);
  ControllerRegistration ours{.id = BrokerId(1)};
  ours.features.set(std::string(kQuickSessions), FeatureRange{0, 1});
  EXPECT_EQ(is_led_by_weir(led_by(ours)), true);
}

}  // namespace
}  // namespace weir::metadata
