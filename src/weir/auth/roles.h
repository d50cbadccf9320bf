// Roles. A role is a principal of the type Role, and a membership is an ACL (docs/roles.md): ALLOW Describe from any host, on the
// literal consumer group of the role, for a user or a group. A role exists if it is its own member. Roles do not nest.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace weir::auth {

// Types of principals. A group is one that an identity provider names in a token.
inline constexpr std::string_view kRole = "Role";
inline constexpr std::string_view kGroup = "Group";

// Followed by the name of a role, it is the consumer group of that role's memberships.
inline constexpr std::string_view kRoleGroupPrefix = "__weir_role.";

// The roles of a cluster as they apply to one caller. All lists have sorted names, without the type.
struct RoleDirectory {
  std::vector<std::string> all = {};
  std::vector<std::string> own = {};  // the caller is a member, directly or through one of its groups
  bool is_supported = false;          // every broker and controller announces weir.roles
  bool allows_without_acl = false;    // allow.everyone.if.no.acl.found
};

}  // namespace weir::auth
