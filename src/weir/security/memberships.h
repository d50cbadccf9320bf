// The roles of a cluster and their members, derived from its ACLs (auth/roles.h).
//
// Owner: AclIndex.
//
// Invariants: after any additions and removals, it equals one built from the remaining ACLs, which may contain duplicates.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "weir/metadata/image.h"

namespace weir::security {

// The groups of a login, without the type.
using Groups = std::span<const std::string>;

struct TextHasher {
  using is_transparent = void;
  size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
};
template <typename Value>
using ByText = std::unordered_map<std::string, Value, TextHasher, std::equal_to<>>;

// The name of the role that `acl` defines or gives to a user or group. Empty for any other ACL.
std::string_view role_conferred_by(const metadata::Acl& acl);

class Memberships {
 public:
  // Both ignore an ACL that confers no role.
  void add(const metadata::Acl& acl);
  void remove(const metadata::Acl& acl);  // `acl` must have been added

  // Calls `each` with the principal, such as "Role:finance", of each existing role of a caller, possibly more than once.
  template <typename Visit>
  void visit(std::string_view principal, Groups groups, const Visit& each) const {
    if (roles_.empty()) return;
    const auto visit_member = [&](const RolesByMember& members, std::string_view member) {
      const auto found = members.find(member);
      if (found == members.end()) return;
      for (const std::string& role : found->second) {
        if (roles_.contains(role)) each(role);
      }
    };
    visit_member(users_, principal);
    if (groups_.empty()) return;
    for (const std::string& group : groups) visit_member(groups_, group);
  }

  // These return sorted names without the type. A role has itself.
  std::vector<std::string> roles() const;
  std::vector<std::string> roles_of(std::string_view principal, Groups groups) const;
  // Those of `groups` that are members of a role.
  std::vector<std::string> groups_with_roles(Groups groups) const;

 private:
  using RolesByMember = ByText<std::vector<std::string>>;  // one role's principal for each ACL

  void change(const metadata::Acl& acl, bool adds);

  RolesByMember roles_;   // by principal
  RolesByMember users_;   // by principal
  RolesByMember groups_;  // by name
};

}  // namespace weir::security
