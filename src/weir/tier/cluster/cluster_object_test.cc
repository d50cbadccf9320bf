#include "weir/tier/cluster/cluster_object.h"

#include <gtest/gtest.h>

#include "weir/protocol/weir/balance_state.h"

namespace weir::tier {
namespace {

TEST(ClusterObject, omits_the_throttle_of_the_balancer_but_not_of_an_operator) {
  const metadata::ConfigResource cluster{metadata::ConfigResourceType::kBroker, ""};
  const std::string leader_rate = "leader.replication.throttled.rate";
  const std::string follower_rate = "follower.replication.throttled.rate";
  metadata::ConfigMap options;
  for (const std::string& name : {leader_rate, follower_rate}) options.set(temporary_value_key("", name), "5");
  options.set(leader_rate, "5");
  options.set(follower_rate, "7");
  metadata::MetadataImage image;
  image.configs.set(cluster, options);
  ClusterObject object;
  ASSERT_TRUE(object.set_image({image, {}, BrokerId(1)}));
  const Result<metadata::MetadataImage> saved = object.image();
  ASSERT_TRUE(saved) << saved.error().describe();
  EXPECT_FALSE(saved->config(cluster).contains(leader_rate));
  EXPECT_TRUE(saved->config(cluster).contains(follower_rate));
}

}  // namespace
}  // namespace weir::tier
