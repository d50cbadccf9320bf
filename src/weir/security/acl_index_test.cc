#include "weir/security/acl_index.h"

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/metadata/acl_host.h"

namespace weir::security {
namespace {

using metadata::Acl;

// The reference for the index: evaluates ACLs one by one, as Kafka's documentation describes.
struct ReferenceAuthorizer {
  std::vector<Acl> acls;

  static bool is_about(const Acl& acl, const Resource& resource) {
    if (acl.resource_type != static_cast<int8_t>(resource.type)) return false;
    if (acl.pattern_type == static_cast<int8_t>(PatternType::kPrefixed)) return resource.name.starts_with(acl.resource_name);
    return acl.resource_name == resource.name || acl.resource_name == "*";
  }
  static bool is_for(const Acl& acl, std::string_view principal, std::string_view host) {
    return (acl.principal == principal || acl.principal == "User:*") && metadata::acl_host_matches(acl.host, host);
  }
  static bool gives(int8_t entries, Operation operation) {
    const auto has = static_cast<Operation>(entries);
    if (has == operation || has == Operation::kAll) return true;
    if (operation == Operation::kDescribe) {
      return has == Operation::kRead || has == Operation::kWrite || has == Operation::kDelete || has == Operation::kAlter;
    }
    return operation == Operation::kDescribeConfigs && has == Operation::kAlterConfigs;
  }
  bool may(std::string_view principal, std::string_view host, Operation operation, const Resource& resource) const {
    bool allowed = false;
    for (const Acl& acl : acls) {
      if (!is_about(acl, resource) || !is_for(acl, principal, host)) continue;
      const bool is_denial = acl.permission_type == static_cast<int8_t>(Permission::kDeny);
      if (is_denial && (acl.operation == static_cast<int8_t>(operation) || acl.operation == static_cast<int8_t>(Operation::kAll)))
        return false;
      allowed = allowed || (!is_denial && gives(acl.operation, operation));
    }
    return allowed;
  }
};

constexpr const char* kNames[] = {"a", "ab", "abc", "b", "orders", "orders.eu", "*"};
constexpr const char* kPrincipals[] = {"User:alice", "User:bob", "User:*"};
constexpr const char* kHosts[] = {"10.0.0.1", "10.0.0.2", "*", "10.0.0.0/31", "10.0.0.0/8", "10.9.9.9/8", "::/0"};

template <typename T, size_t kSize>
T one_of(Prng& draw, const T (&from)[kSize]) {
  return from[draw.below(kSize)];
}

Acl random_acl(Prng& draw) {
  Acl acl;
  acl.resource_type = static_cast<int8_t>(draw.between(2, 3));
  acl.resource_name = one_of(draw, kNames);
  acl.pattern_type = static_cast<int8_t>(draw.between(3, 4));
  acl.principal = one_of(draw, kPrincipals);
  acl.host = one_of(draw, kHosts);
  acl.operation = static_cast<int8_t>(draw.between(kOperationMin, kOperationMax));
  acl.permission_type = static_cast<int8_t>(draw.chance(25) ? Permission::kDeny : Permission::kAllow);
  return acl;
}

// Property: after any additions and removals, the index agrees with the reference on every check. Fails if a prefix, a host, an
// implied operation or a removal is ignored.
TEST(AclIndex, matches_the_reference_authorizer) {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    Prng draw(seed);
    AclIndex index;
    ReferenceAuthorizer book;
    for (int step = 0; step < 60; ++step) {
      if (!book.acls.empty() && draw.chance(35)) {
        const size_t at = draw.below(book.acls.size());
        index.remove(book.acls[at]);
        book.acls.erase(book.acls.begin() + static_cast<ptrdiff_t>(at));
      } else {
        book.acls.push_back(random_acl(draw));
        index.add(book.acls.back());
      }
      for (int question = 0; question < 20; ++question) {
        const Resource resource{static_cast<ResourceType>(draw.between(2, 3)), kNames[draw.below(6)]};
        const auto operation = static_cast<Operation>(draw.between(3, kOperationMax));
        const char* const principal = kPrincipals[draw.below(2)];
        const char* const host = kHosts[draw.below(2)];
        ASSERT_EQ(index.permissions(principal, host, resource).may(operation), book.may(principal, host, operation, resource))
            << "seed " << seed << ": " << principal << " from " << host << " " << name_of(operation) << " " << resource.name;
        const bool is_known =
            std::ranges::any_of(book.acls, [&](const Acl& acl) { return ReferenceAuthorizer::is_about(acl, resource); });
        ASSERT_EQ(index.has_acl_for(resource), is_known) << "seed " << seed << ": " << resource.name;
      }
    }
  }
}

// Property: one allowing ACL authorizes an operation on some topic, unless a denial covers everything that it matches. Fails if a
// partial denial cancels the ACL, or a complete one does not.
TEST(AclIndex, authorizes_by_resource_type) {
  const auto rule = [](const char* name, PatternType pattern, Operation operation, Permission permission) {
    return Acl{2,
               name,
               static_cast<int8_t>(pattern),
               "User:alice",
               "*",
               static_cast<int8_t>(operation),
               static_cast<int8_t>(permission)};
  };
  const auto may_write = [&](std::vector<Acl> acls) {
    AclIndex index;
    for (const Acl& acl : acls) index.add(acl);
    return index.may_on_any("User:alice", "10.0.0.1", Operation::kWrite, ResourceType::kTopic);
  };
  const Acl orders = rule("orders", PatternType::kPrefixed, Operation::kWrite, Permission::kAllow);
  EXPECT_FALSE(may_write({}));
  EXPECT_TRUE(may_write({orders}));
  EXPECT_TRUE(may_write({orders, rule("orders.eu", PatternType::kLiteral, Operation::kWrite, Permission::kDeny)}));
  EXPECT_FALSE(may_write({orders, rule("ord", PatternType::kPrefixed, Operation::kWrite, Permission::kDeny)}));
  EXPECT_FALSE(may_write({orders, rule("*", PatternType::kLiteral, Operation::kAll, Permission::kDeny)}));
  EXPECT_FALSE(may_write({rule("a", PatternType::kLiteral, Operation::kRead, Permission::kAllow)}));
}

// Property: operation and resource type names are parsed in their common spellings. Fails if "describe_configs" is rejected.
TEST(Operations, names_round_trip) {
  for (int8_t number = 1; number <= kOperationMax; ++number) {
    const auto operation = static_cast<Operation>(number);
    EXPECT_EQ(parse_operation(name_of(operation)), operation);
  }
  EXPECT_EQ(parse_operation("DESCRIBE_CONFIGS"), Operation::kDescribeConfigs);
  EXPECT_EQ(parse_resource_type("transactional-id"), ResourceType::kTransactionalId);
  EXPECT_EQ(parse_operation("reed"), std::nullopt);
}

}  // namespace
}  // namespace weir::security
