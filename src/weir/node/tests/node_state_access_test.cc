// Permissions for the state that nodes store as cluster-wide configuration.
#include <gtest/gtest.h>

#include "weir/node/broker_fixture_test.h"
#include "weir/protocol/alter_configs.h"
#include "weir/protocol/create_acls.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/security/operation.h"

namespace weir::node {
namespace {

class NodeStateAccess : public testing::Test {
 protected:
  static constexpr auto kAllBrokers = static_cast<int8_t>(metadata::ConfigResourceType::kBroker);

  NodeStateAccess() {
    EXPECT_TRUE(broker_.start()) << broker_.outcome().error().describe();
    allow(security::Operation::kAlter);
    allow(security::Operation::kAlterConfigs);
  }

  static void adjust(NodeOptions& options) {
    options.static_config["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    options.static_config["allow.everyone.if.no.acl.found"] = "true";  // until the cluster has its first ACL
  }

  void allow(security::Operation operation) {
    protocol::CreateAclsRequest request;
    request.creations.push_back({.resource_type = static_cast<int8_t>(security::ResourceType::kCluster),
                                 .resource_name = "kafka-cluster",
                                 .principal = "User:ANONYMOUS",
                                 .host = "*",
                                 .operation = static_cast<int8_t>(operation),
                                 .permission_type = 3});
    const auto response = broker_.connect().call(request, 3);
    ASSERT_TRUE(response && response->results.at(0).error_code == ErrorCode::kNone);
    broker_.world.run_for(1s);
  }

  // Deletes the key if there is no value.
  ErrorCode change(const std::string& key, const std::optional<std::string>& value) {
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back({.resource_type = kAllBrokers, .configs = {{key, static_cast<int8_t>(value ? 0 : 1), value}}});
    const auto response = broker_.connect().call(request, 1);
    return response ? response->responses.at(0).error_code : ErrorCode::kUnknownServerError;
  }

  ErrorCode replace_all(const std::string& key, const std::string& value) {
    protocol::AlterConfigsRequest request;
    request.resources.push_back({.resource_type = kAllBrokers, .configs = {{key, value}}});
    const auto response = broker_.connect().call(request, 2);
    return response ? response->responses.at(0).error_code : ErrorCode::kUnknownServerError;
  }

  SimBroker broker_{52, SimBroker::quiet(), &adjust};
};

// Property: ALTER_CONFIGS is enough for options, but the state of nodes needs CLUSTER_ACTION too. Fails if a user who may change
// options can revive a revoked login, or keep the objects of a deleted topic in the bucket.
TEST_F(NodeStateAccess, needs_cluster_action) {
  EXPECT_EQ(change("log.retention.ms", "500000"), ErrorCode::kNone);
  EXPECT_EQ(replace_all("log.retention.ms", "600000"), ErrorCode::kNone);
  for (const char* key : {"weir.ended.login.alice.1", "weir.console.state.layout", "weir.tier.state.deleted.AAAA"}) {
    EXPECT_EQ(change(key, std::nullopt), ErrorCode::kClusterAuthorizationFailed) << key;
    EXPECT_EQ(change(key, "0"), ErrorCode::kClusterAuthorizationFailed) << key;
    EXPECT_EQ(replace_all(key, "0"), ErrorCode::kClusterAuthorizationFailed) << key;
  }
  allow(security::Operation::kClusterAction);
  EXPECT_EQ(change("weir.ended.login.alice.1", "0"), ErrorCode::kNone);
  EXPECT_EQ(change("weir.ended.login.alice.1", std::nullopt), ErrorCode::kNone);
}

}  // namespace
}  // namespace weir::node
