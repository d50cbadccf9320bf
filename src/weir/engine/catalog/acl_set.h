// The ACLs of a cluster, with Kafka's codes, and the forms in which roles and privileges are stored (docs/roles.md).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "weir/auth/roles.h"
#include "weir/client/admin_acls.h"
#include "weir/sql/object_kind.h"

namespace weir::engine {

using Acls = std::set<client::AclBinding>;

inline constexpr int8_t kAclTopic = 2, kAclGroup = 3, kAclTransactionalId = 5;
inline constexpr int8_t kAclLiteral = 3, kAclPrefixed = 4;
inline constexpr int8_t kAclDeny = 2, kAclAllow = 3;
inline constexpr int8_t kAclAll = 2, kAclRead = 3, kAclWrite = 4, kAclCreate = 5, kAclDelete = 6, kAclAlter = 7, kAclDescribe = 8,
                        kAclDescribeConfigs = 10, kAclAlterConfigs = 11;

inline client::AclBinding allowing(const std::string& principal, int8_t operation, std::string name, int8_t pattern = kAclLiteral,
                                   int8_t type = kAclTopic) {
  return {type, std::move(name), pattern, principal, "*", operation, kAclAllow};
}

inline client::AclBinding membership_acl(const std::string& member, const std::string& role) {
  return allowing(member, kAclDescribe, std::string(auth::kRoleGroupPrefix) + role, kAclLiteral, kAclGroup);
}

// Empty unless the ACL has the form of a membership.
inline std::string role_of_acl(const client::AclBinding& acl) {
  if (!acl.resource.starts_with(auth::kRoleGroupPrefix)) return "";
  std::string role = acl.resource.substr(auth::kRoleGroupPrefix.size());
  return acl == membership_acl(acl.principal, role) ? role : "";
}

// Whether GRANT ... ON SCHEMA could have stored the ACL.
inline bool is_on_prefix(const client::AclBinding& acl, const std::string& prefix, const std::string& principal) {
  return acl == allowing(principal, acl.operation, prefix, kAclPrefixed, acl.resource_type);
}

inline client::AclFilter filter_for(const client::AclBinding& acl) {
  return {acl.resource_type, acl.resource, acl.pattern_type, acl.principal, acl.host, acl.operation, acl.permission};
}

// Whether an ACL on its name alone reveals the content of such an object. Other kinds need permissions on their inputs too.
inline bool is_opened_by_name(sql::ObjectKind kind) {
  return kind == sql::ObjectKind::kMaterializedView || kind == sql::ObjectKind::kAlert || kind == sql::ObjectKind::kFunction;
}

}  // namespace weir::engine
