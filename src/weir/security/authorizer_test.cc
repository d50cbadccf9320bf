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

}  // namespace
}  // namespace weir::security
