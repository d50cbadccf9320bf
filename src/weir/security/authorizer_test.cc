#include "weir/security/authorizer.h"

#include <gtest/gtest.h>

#include "weir/runtime/sim/world.h"

namespace weir::security {
namespace {

runtime::Task<void> publish(Authorizer* authorizer, metadata::ImageRef image) {
  const metadata::MetadataDelta delta(image);
  co_await authorizer->on_metadata(delta, image);
}

// Property: until the ACLs are loaded only super users are authorized, even with allow.everyone.if.no.acl.found. Fails if a
// starting node allows an operation that an ACL denies.
TEST(Authorizer, denies_everything_until_acls_are_loaded) {
  runtime::SimWorld world(1);
  runtime::SimNode& node = world.add_node("node");
  Authorizer authorizer({.is_enabled = true, .super_users = {"User:admin"}, .allows_without_acl = true});
  const auto may = [&](const char* who) {
    return std::pair(authorizer.may(who, "10.0.0.1", Operation::kAlter, kCluster),
                     authorizer.may_on_any(who, "10.0.0.1", Operation::kWrite, ResourceType::kTopic));
  };
  EXPECT_EQ(may("User:alice"), std::pair(false, false));
  EXPECT_EQ(may("User:admin"), std::pair(true, true));
  world.run(node, publish(&authorizer, std::make_shared<const metadata::MetadataImage>()));
  EXPECT_EQ(may("User:alice"), std::pair(true, true));
}

// Property: wildcard ACLs do not open SQL's topics and group, and CLUSTER_ACTION alone does. Fails if a user with all permissions
// on `*` can use them, or if a node that authenticates as an ordinary user cannot.
TEST(Authorizer, reserves_sql_state_for_nodes) {
  metadata::MetadataImage image;
  uint64_t id = 0;
  const auto allow = [&](const char* principal, Operation operation, const Resource& resource) {
    metadata::Acl acl;
    acl.resource_type = static_cast<int8_t>(resource.type);
    acl.resource_name = resource.name;
    acl.pattern_type = static_cast<int8_t>(PatternType::kLiteral);
    acl.principal = principal;
    acl.host = "*";
    acl.operation = static_cast<int8_t>(operation);
    acl.permission_type = static_cast<int8_t>(Permission::kAllow);
    image.acls.set(Uuid{1, ++id}, acl);
  };
  allow("User:alice", Operation::kAll, topic("*"));
  allow("User:alice", Operation::kAll, group("*"));
  allow("User:monitor", Operation::kDescribe, kCluster);
  allow("User:node", Operation::kClusterAction, kCluster);
  runtime::SimWorld world(1);
  Authorizer authorizer({.is_enabled = true, .super_users = {"User:admin"}});
  world.run(world.add_node("node"), publish(&authorizer, std::make_shared<const metadata::MetadataImage>(image)));
  const auto operations = [&](const char* who, const Resource& resource) {
    return static_cast<uint32_t>(authorizer.operations(who, "10.0.0.1", resource));
  };
  const auto bit = [](Operation operation) { return 1U << static_cast<unsigned>(operation); };
  EXPECT_EQ(operations("User:alice", topic("__weir_sql_job_1")), bit(Operation::kDescribe) | bit(Operation::kDescribeConfigs));
  EXPECT_EQ(operations("User:alice", topic("orders")), operations_of(ResourceType::kTopic));
  EXPECT_EQ(operations("User:alice", group("__weir_sql")), 0U);
  EXPECT_EQ(operations("User:monitor", group("__weir_sql")), bit(Operation::kDescribe));
  for (const char* who : {"User:node", "User:admin"}) {
    EXPECT_EQ(operations(who, topic("__weir_sql_catalog")), operations_of(ResourceType::kTopic));
    EXPECT_EQ(operations(who, group("__weir_sql")), operations_of(ResourceType::kGroup));
  }
}

}  // namespace
}  // namespace weir::security
