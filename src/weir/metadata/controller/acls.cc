#include "weir/metadata/controller/request_decisions.h"

#include <set>

#include <fmt/format.h>

#include "weir/metadata/acl_filter.h"
#include "weir/metadata/acl_host.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/metadata_version.h"
#include "weir/metadata/removed_users.h"

namespace weir::metadata {
namespace {

using AclCreation = protocol::CreateAclsRequest::AclCreation;

constexpr std::string_view kClusterResource = "kafka-cluster";

std::unexpected<Error> invalid_acl(std::string why) { return fail(ErrorCode::kInvalidRequest, std::move(why)); }

Result<void> check_acl_host(const MetadataImage& image, std::string_view host) {
  if (host.empty()) return invalid_acl("the host is empty; use * for all hosts");
  if (!host.contains('/')) return {};
  WEIR_CHECK(require_metadata_version(image, kLevelAclRanges, "a CIDR range as the host of an ACL"));
  if (is_portable_acl_range(host)) return {};
  return invalid_acl(
      fmt::format("invalid CIDR range \"{}\": expected a form such as 10.0.0.0/8 for IPv4 or fd00::/8 for IPv6", host));
}

Result<void> check_acl(const MetadataImage& image, const AclCreation& creation) {
  if (creation.resource_type <= kAclAny || creation.resource_type > kAclTypeMax) return invalid_acl("Invalid resourceType");
  if (creation.resource_pattern_type != kPatternLiteral && creation.resource_pattern_type != kPatternPrefixed) {
    return invalid_acl("Invalid patternType: expected LITERAL or PREFIXED");
  }
  if (creation.operation <= kAclAny || creation.operation > kAclOperationMax) return invalid_acl("Invalid operation");
  if (creation.permission_type != kAclDeny && creation.permission_type != kAclAllow) return invalid_acl("Invalid permissionType");
  if (creation.resource_name.empty()) return invalid_acl("Resource name should not be empty");
  if (creation.resource_type == kAclCluster && creation.resource_name != kClusterResource) {
    return invalid_acl(fmt::format("The only valid name for the CLUSTER resource is {}", kClusterResource));
  }
  if (!creation.principal.contains(':')) {
    return invalid_acl(fmt::format("invalid principal \"{}\": expected User:NAME", creation.principal));
  }
  return check_acl_host(image, creation.host);
}

Acl acl_of(const AclCreation& creation) {
  return {creation.resource_type, creation.resource_name, creation.resource_pattern_type, creation.principal,
          creation.host,          creation.operation,     creation.permission_type};
}

// Sets the fields of a record or of a row of a response.
void set_acl_fields(auto& to, const Acl& acl) {
  to.resource_type = acl.resource_type;
  to.resource_name = acl.resource_name;
  to.pattern_type = acl.pattern_type;
  to.principal = acl.principal;
  to.host = acl.host;
  to.operation = acl.operation;
  to.permission_type = acl.permission_type;
}

}  // namespace

Decision<protocol::CreateAclsResponse> create_acls(const ControllerContext& context, const protocol::CreateAclsRequest& request) {
  Decision<protocol::CreateAclsResponse> decision;
  std::set<Acl> known;
  for (const auto& [id, acl] : context.image.acls) known.insert(acl);
  std::vector<Acl> added;
  for (const AclCreation& creation : request.creations) {
    auto& result = decision.response.results.emplace_back();
    result.error_message.reset();
    if (const Result<void> sound = check_acl(context.image, creation); !sound) {
      set_error(result, sound.error());
    } else if (Acl acl = acl_of(creation); known.insert(acl).second) {
      protocol::AccessControlEntryRecord record{.id = context.random.uuid()};
      set_acl_fields(record, acl);
      decision.records.emplace_back(std::move(record));
      added.push_back(std::move(acl));
    }
  }
  note_acls_added(context.image, added, decision.records);
  return decision;
}

Decision<protocol::DeleteAclsResponse> delete_acls(const ControllerContext& context, const protocol::DeleteAclsRequest& request) {
  Decision<protocol::DeleteAclsResponse> decision;
  std::set<Uuid> removed;
  for (const auto& wanted : request.filters) {
    auto& result = decision.response.filter_results.emplace_back();
    result.error_message.reset();
    const Result<AclFilter> filter = acl_filter_of(wanted);
    if (!filter) {
      set_error(result, filter.error());
      continue;
    }
    for (const auto& [id, acl] : context.image.acls) {
      if (!filter->matches(acl)) continue;
      auto& gone = result.matching_acls.emplace_back();
      gone.error_message.reset();
      set_acl_fields(gone, acl);
      if (removed.insert(id).second) decision.records.emplace_back(protocol::RemoveAccessControlEntryRecord{.id = id});
    }
  }
  note_acls_removed(context.image, removed, decision.records);
  return decision;
}

}  // namespace weir::metadata
