#include "weir/command/missing_permission.h"

#include <gtest/gtest.h>

namespace weir::command {
namespace {

// Property: an authorization error names the missing permission and resource, and a command that can be pasted to grant it. Fails
// if the permission is wrong, the rest of the message is lost, or a name with a space is not quoted.
TEST(MissingPermission, names_the_permission_and_the_fix) {
  const Error of_topic(ErrorCode::kTopicAuthorizationFailed, "topic \"orders\": TOPIC_AUTHORIZATION_FAILED\nnothing was stored");
  EXPECT_EQ(explain_missing_permission("produce", "eve", of_topic),
            "eve lacks the \"write\" permission on topic \"orders\" (TOPIC_AUTHORIZATION_FAILED)\n"
            "an administrator can grant it with: weir acl allow eve write topic orders\nnothing was stored");
  const Error of_partition(ErrorCode::kTopicAuthorizationFailed, "shop-orders-12: TOPIC_AUTHORIZATION_FAILED");
  EXPECT_NE(explain_missing_permission("consume", "eve", of_partition)->find("allow eve read topic shop-orders"),
            std::string::npos);
  const Error of_group(ErrorCode::kGroupAuthorizationFailed, "group \"a b\": GROUP_AUTHORIZATION_FAILED");
  EXPECT_NE(explain_missing_permission("group delete", "o'neil", of_group)->find(R"(allow 'o'\''neil' delete group 'a b')"),
            std::string::npos);
  const Error of_cluster(ErrorCode::kClusterAuthorizationFailed);
  EXPECT_EQ(explain_missing_permission("quota list", "", of_cluster),
            "you lack the \"describe-configs\" permission on the cluster (CLUSTER_AUTHORIZATION_FAILED)\n"
            "an administrator can grant it with: weir acl allow USER describe-configs cluster");
  const Error of_producer(ErrorCode::kClusterAuthorizationFailed, "topic \"orders\": cannot obtain a producer id");
  EXPECT_NE(explain_missing_permission("produce", "eve", of_producer)->find("allow eve write topic orders"), std::string::npos);
  EXPECT_EQ(explain_missing_permission("produce", "eve", Error(ErrorCode::kUnknownTopicOrPartition)), std::nullopt);
}

}  // namespace
}  // namespace weir::command
