#include "weir/command/missing_permission.h"

#include <gtest/gtest.h>

namespace weir::command {
namespace {

// Property: an authorization error names the missing permission and resource, and a command that can be pasted to grant it. Fails
// if the permission is wrong, the rest of the message is lost, or a name with a space is not quoted.
TEST(MissingPermission, names_the_permission_and_the_fix) {
  const Error of_topic =
      Error(ErrorCode::kTopicAuthorizationFailed, "denied\nnothing was stored").about(ErrorResource::kTopic, "orders");
  EXPECT_EQ(explain_missing_permission("produce", "eve", of_topic),
            "eve lacks the \"write\" permission on topic \"orders\" (TOPIC_AUTHORIZATION_FAILED)\n"
            "an administrator can grant it with: weir acl allow eve write topic orders\nnothing was stored");
  const Error of_partition = Error(ErrorCode::kTopicAuthorizationFailed).about(ErrorResource::kTopic, "shop-orders");
  EXPECT_NE(explain_missing_permission("consume", "eve", of_partition)->find("allow eve read topic shop-orders"),
            std::string::npos);
  const Error of_group = Error(ErrorCode::kGroupAuthorizationFailed).about(ErrorResource::kGroup, "a b");
  EXPECT_NE(explain_missing_permission("group delete", "o'neil", of_group)->find(R"(allow 'o'\''neil' delete group 'a b')"),
            std::string::npos);
  const Error of_cluster(ErrorCode::kClusterAuthorizationFailed);
  EXPECT_EQ(explain_missing_permission("quota list", "", of_cluster),
            "you lack the \"describe-configs\" permission on the cluster (CLUSTER_AUTHORIZATION_FAILED)\n"
            "an administrator can grant it with: weir acl allow USER describe-configs cluster");
  const Error of_producer = of_cluster.about(ErrorResource::kTopic, "orders");
  EXPECT_NE(explain_missing_permission("produce", "eve", of_producer)->find("allow eve write topic orders"), std::string::npos);
  EXPECT_EQ(explain_missing_permission("produce", "eve", Error(ErrorCode::kUnknownTopicOrPartition)), std::nullopt);
}

// Property: the name is that of the denied kind of resource. Fails if it is taken from the message or from another kind.
TEST(MissingPermission, names_the_resource_of_the_denied_kind) {
  const auto hint = [](const Error& error) { return explain_missing_permission("restore", "eve", error).value_or(""); };
  const auto of_group = [](ErrorCode code) {
    return Error(code).about(ErrorResource::kGroup, "g").within("offsets of group \"g\"");
  };
  EXPECT_TRUE(hint(of_group(ErrorCode::kTopicAuthorizationFailed).about(ErrorResource::kTopic, "t")).ends_with(" topic t"));
  EXPECT_TRUE(hint(of_group(ErrorCode::kGroupAuthorizationFailed).about(ErrorResource::kTopic, "t")).ends_with(" group g"));
  EXPECT_TRUE(hint(of_group(ErrorCode::kTransactionalIdAuthorizationFailed).about(ErrorResource::kTransactionalId, "x"))
                  .ends_with(" transactional-id x"));
  EXPECT_TRUE(hint(of_group(ErrorCode::kTopicAuthorizationFailed)).ends_with(" topic NAME"));
}

}  // namespace
}  // namespace weir::command
