#include "weir/security/acl_index.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/metadata/acl_host.h"

namespace weir::security {
namespace {

constexpr uint32_t bit(Operation operation) { return 1U << static_cast<unsigned>(operation); }

// Allowing one of these operations implies DESCRIBE. A denial implies nothing.
constexpr uint32_t kImplyDescribe =
    bit(Operation::kRead) | bit(Operation::kWrite) | bit(Operation::kDelete) | bit(Operation::kAlter);

bool is_prefixed(const metadata::Acl& acl) { return acl.pattern_type == static_cast<int8_t>(PatternType::kPrefixed); }

}  // namespace

bool Permissions::may(Operation operation) const {
  if ((denied & (bit(operation) | bit(Operation::kAll))) != 0) return false;
  uint32_t enough = bit(operation) | bit(Operation::kAll);
  if (operation == Operation::kDescribe) enough |= kImplyDescribe;
  if (operation == Operation::kDescribeConfigs) enough |= bit(Operation::kAlterConfigs);
  return (allowed & enough) != 0;
}

void AclIndex::Grants::add(int8_t grant) {
  entries.push_back(grant);
  (grant > 0 ? allowed : denied) |= 1U << static_cast<unsigned>(std::abs(grant));
}

void AclIndex::Grants::remove(int8_t grant) {
  const auto found = std::ranges::find(entries, grant);
  WEIR_ASSERT(found != entries.end(), grant);
  entries.erase(found);
  if (std::ranges::find(entries, grant) == entries.end()) {
    (grant > 0 ? allowed : denied) &= ~(1U << static_cast<unsigned>(std::abs(grant)));
  }
}

void AclIndex::Names::collect(std::string_view name, Permissions& into, Aliases aliases) const {
  const auto take = [&](const ByText<Grants>& table, std::string_view key) {
    const auto found = table.find(key);
    if (found == table.end()) return;
    into.allowed |= found->second.allowed;
    into.denied |= found->second.denied;
    into.has_acl = true;
  };
  if (!literal.empty()) {
    take(literal, name);
    if (wildcards > 0 && name != kWildcard) take(literal, kWildcard);
    for (const std::string& alias : aliases) take(literal, alias);
  }
  for (const auto& [length, count] : prefix_lengths) {
    if (length > name.size()) break;
    take(prefixed, name.substr(0, length));
  }
}

AclIndex::Acls& AclIndex::acls_of(const metadata::Acl& acl) {
  if (const auto range = metadata::parse_acl_range(acl.host)) return for_ranges_[range->bits][range->network][acl.principal];
  return acl.host == kWildcard ? for_any_host_[acl.principal] : for_one_host_[acl.host][acl.principal];
}

void AclIndex::change(Names& names, const metadata::Acl& acl, int8_t grant, bool adds) {
  ByText<Grants>& table = is_prefixed(acl) ? names.prefixed : names.literal;
  Grants& grants = table[acl.resource_name];
  const bool was_empty = grants.entries.empty();
  if (adds)
    grants.add(grant);
  else
    grants.remove(grant);
  const bool is_empty = grants.entries.empty();
  if (is_empty) table.erase(acl.resource_name);
  if (!is_prefixed(acl) && acl.resource_name == kWildcard) names.wildcards += adds ? 1 : -1;
  if (!is_prefixed(acl) || was_empty == is_empty) return;
  const size_t length = acl.resource_name.size();
  auto counted = std::ranges::lower_bound(names.prefix_lengths, length, {}, &std::pair<size_t, size_t>::first);
  if (counted == names.prefix_lengths.end() || counted->first != length) {
    counted = names.prefix_lengths.insert(counted, {length, 0});
  }
  counted->second += adds ? 1 : -1;
  if (counted->second == 0) names.prefix_lengths.erase(counted);
}

void AclIndex::add(const metadata::Acl& acl) {
  WEIR_ASSERT(acl.resource_type >= 0 && static_cast<size_t>(acl.resource_type) < kTypes, acl.resource_type);
  const bool allows = acl.permission_type == static_cast<int8_t>(Permission::kAllow);
  const auto grant = static_cast<int8_t>(allows ? acl.operation : -acl.operation);
  change(acls_of(acl).types[acl.resource_type], acl, grant, true);
  change(for_any_principal_.types[acl.resource_type], acl, grant, true);
  memberships_.add(acl);
}

void AclIndex::remove(const metadata::Acl& acl) {
  const bool allows = acl.permission_type == static_cast<int8_t>(Permission::kAllow);
  const auto grant = static_cast<int8_t>(allows ? acl.operation : -acl.operation);
  change(acls_of(acl).types[acl.resource_type], acl, grant, false);
  change(for_any_principal_.types[acl.resource_type], acl, grant, false);
  memberships_.remove(acl);
}

// Visits each set of ACLs that applies to the caller.
template <typename Visit>
void AclIndex::visit(std::string_view principal, std::string_view host, Groups groups, const Visit& each) const {
  const auto visit_table = [&](const ByText<Acls>& table) {
    const auto visit_principal = [&](std::string_view candidate) {
      const auto found = table.find(candidate);
      if (found != table.end()) each(found->second);
    };
    visit_principal(principal);
    visit_principal(kWildcardPrincipal);
    memberships_.visit(principal, groups, visit_principal);
  };
  visit_table(for_any_host_);
  if (const auto address = for_ranges_.empty() ? std::nullopt : metadata::parse_acl_address(host)) {
    for (const auto& [bits, networks] : for_ranges_) {
      const auto network = networks.find(metadata::network_of(*address, bits));
      if (network != networks.end()) visit_table(network->second);
    }
  }
  if (for_one_host_.empty()) return;
  const auto found = for_one_host_.find(host);
  if (found != for_one_host_.end()) visit_table(found->second);
}

Permissions AclIndex::permissions(std::string_view principal, std::string_view host, const Resource& resource, Groups groups,
                                  Aliases aliases) const {
  Permissions result;
  visit(principal, host, groups,
        [&](const Acls& rules) { rules.types[static_cast<size_t>(resource.type)].collect(resource.name, result, aliases); });
  return result;
}

bool AclIndex::has_acl_for(const Resource& resource, Aliases aliases) const {
  Permissions found;
  for_any_principal_.types[static_cast<size_t>(resource.type)].collect(resource.name, found, aliases);
  return found.has_acl;
}

bool AclIndex::may_on_any(std::string_view principal, std::string_view host, Operation operation, ResourceType type,
                          Groups groups) const {
  bool found = false;
  const auto allows = [&](const Grants& grants, std::string_view name, bool prefix) {
    Permissions permissions{.allowed = grants.allowed};
    if (found || !permissions.may(operation)) return;
    // Only a denial of the same name, of a prefix of it, or of "*" cancels the ACL. A denial of a subset does not.
    Permissions denials;
    visit(principal, host, groups, [&](const Acls& rules) {
      const Names& names = rules.types[static_cast<size_t>(type)];
      if (!prefix) return names.collect(name, denials);
      for (const auto& [length, count] : names.prefix_lengths) {
        const auto known = length <= name.size() ? names.prefixed.find(name.substr(0, length)) : names.prefixed.end();
        if (known != names.prefixed.end()) denials.denied |= known->second.denied;
      }
      const auto everything = names.literal.find(kWildcard);
      if (everything != names.literal.end()) denials.denied |= everything->second.denied;
    });
    denials.allowed = permissions.allowed;
    found = denials.may(operation);
  };
  visit(principal, host, groups, [&](const Acls& rules) {
    const Names& names = rules.types[static_cast<size_t>(type)];
    for (const auto& [name, grants] : names.literal) allows(grants, name, false);
    for (const auto& [name, grants] : names.prefixed) allows(grants, name, true);
  });
  return found;
}

}  // namespace weir::security
