#include "weir/security/memberships.h"

#include <algorithm>

#include "weir/auth/principal.h"
#include "weir/auth/roles.h"
#include "weir/base/assert.h"
#include "weir/security/operation.h"

namespace weir::security {
namespace {

std::vector<std::string> sorted_role_names(std::vector<std::string> principals) {
  for (std::string& role : principals) role.erase(0, auth::kRole.size() + 1);
  std::ranges::sort(principals);
  principals.erase(std::unique(principals.begin(), principals.end()), principals.end());
  return principals;
}

}  // namespace

std::string_view role_conferred_by(const metadata::Acl& acl) {
  const bool has_form = acl.resource_type == static_cast<int8_t>(ResourceType::kGroup) &&
                        acl.pattern_type == static_cast<int8_t>(PatternType::kLiteral) &&
                        acl.operation == static_cast<int8_t>(Operation::kDescribe) &&
                        acl.permission_type == static_cast<int8_t>(Permission::kAllow) && acl.host == kWildcard &&
                        acl.resource_name.starts_with(auth::kRoleGroupPrefix);
  if (!has_form) return {};
  const std::string_view role = std::string_view(acl.resource_name).substr(auth::kRoleGroupPrefix.size());
  const auth::Principal member = auth::Principal::parse(acl.principal);
  if (member.name.empty() || member.name == kWildcard) return {};
  const bool is_member =
      member.type == auth::kRole ? member.name == role : member.type == auth::kUser || member.type == auth::kGroup;
  return is_member ? role : std::string_view();
}

void Memberships::add(const metadata::Acl& acl) { change(acl, true); }
void Memberships::remove(const metadata::Acl& acl) { change(acl, false); }

void Memberships::change(const metadata::Acl& acl, bool adds) {
  const std::string_view name = role_conferred_by(acl);
  if (name.empty()) return;
  std::string role = auth::Principal{.type = std::string(auth::kRole), .name = std::string(name)}.text();
  const auth::Principal member = auth::Principal::parse(acl.principal);
  const bool is_group = member.type == auth::kGroup;
  RolesByMember& members = is_group ? groups_ : member.type == auth::kUser ? users_ : roles_;
  const std::string& key = is_group ? member.name : acl.principal;
  std::vector<std::string>& held = members[key];
  if (adds) return held.push_back(std::move(role));
  const auto found = std::ranges::find(held, role);
  WEIR_ASSERT(found != held.end(), held.size());
  held.erase(found);
  if (held.empty()) members.erase(key);
}

std::vector<std::string> Memberships::roles() const {
  std::vector<std::string> all;
  all.reserve(roles_.size());
  for (const auto& role : roles_) all.push_back(role.first);
  return sorted_role_names(std::move(all));
}

std::vector<std::string> Memberships::roles_of(std::string_view principal, Groups groups) const {
  std::vector<std::string> own;
  if (roles_.contains(principal)) own.emplace_back(principal);
  visit(principal, groups, [&own](const std::string& role) { own.push_back(role); });
  return sorted_role_names(std::move(own));
}

std::vector<std::string> Memberships::groups_with_roles(Groups groups) const {
  std::vector<std::string> members;
  for (const std::string& group : groups) {
    if (groups_.contains(group)) members.push_back(group);
  }
  return members;
}

}  // namespace weir::security
