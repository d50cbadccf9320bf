#include "weir/client/admin_acls.h"

#include <algorithm>

#include "weir/auth/roles.h"
#include "weir/client/admin.h"
#include "weir/protocol/create_acls.h"
#include "weir/protocol/delete_acls.h"
#include "weir/protocol/describe_acls.h"

namespace weir::client {
namespace {

// Depending on the response, the resource and the ACL entry are separate structures or the same one.
template <typename Resource, typename Acl>
AclBinding rule_of(const Resource& resource, const Acl& acl) {
  return {.resource_type = resource.resource_type,
          .resource = resource.resource_name,
          .pattern_type = resource.pattern_type,
          .principal = acl.principal,
          .host = acl.host,
          .operation = acl.operation,
          .permission = acl.permission_type};
}

}  // namespace

Task<Result<std::vector<AclBinding>>> describe_acls(Cluster& cluster, AclFilter filter, Patience patience) {
  protocol::DescribeAclsRequest request;
  request.resource_type_filter = filter.resource_type;
  request.resource_name_filter = std::move(filter.resource);
  request.pattern_type_filter = filter.pattern_type;
  request.principal_filter = std::move(filter.principal);
  request.host_filter = std::move(filter.host);
  request.operation = filter.operation;
  request.permission_type = filter.permission;
  WEIR_CO_TRY(const protocol::DescribeAclsResponse response, co_await cluster.call_any(std::move(request), patience));
  if (response.error_code != ErrorCode::kNone) co_return fail(response_error(response.error_code, response.error_message));
  std::vector<AclBinding> rules;
  for (const auto& resource : response.resources) {
    for (const auto& acl : resource.acls) {
      rules.push_back(rule_of(resource, acl));
    }
  }
  std::ranges::sort(rules);
  co_return rules;
}

Task<Result<void>> create_acls(Cluster& cluster, std::vector<AclBinding> rules, Patience patience) {
  protocol::CreateAclsRequest request;
  for (AclBinding& rule : rules) {
    request.creations.push_back({.resource_type = rule.resource_type,
                                 .resource_name = std::move(rule.resource),
                                 .resource_pattern_type = rule.pattern_type,
                                 .principal = std::move(rule.principal),
                                 .host = std::move(rule.host),
                                 .operation = rule.operation,
                                 .permission_type = rule.permission});
  }
  WEIR_CO_TRY(const protocol::CreateAclsResponse response, co_await cluster.call_any(std::move(request), patience));
  for (const auto& result : response.results) {
    if (result.error_code != ErrorCode::kNone) co_return fail(response_error(result.error_code, result.error_message));
  }
  co_return Result<void>();
}

Task<Result<std::vector<AclBinding>>> describe_memberships(Cluster& cluster, std::optional<std::string> principal,
                                                           Patience patience) {
  constexpr int8_t kGroupType = 3;
  constexpr int8_t kLiteralPattern = 3;
  constexpr int8_t kDescribeOperation = 8;
  constexpr int8_t kAllowPermission = 3;
  AclFilter filter{kGroupType, std::nullopt, kLiteralPattern, std::move(principal), "*", kDescribeOperation, kAllowPermission};
  WEIR_CO_TRY(std::vector<AclBinding> acls, co_await describe_acls(cluster, std::move(filter), patience));
  std::erase_if(acls, [](const AclBinding& acl) { return !acl.resource.starts_with(auth::kRoleGroupPrefix); });
  co_return acls;
}

Task<Result<std::vector<AclBinding>>> delete_acls(Cluster& cluster, std::vector<AclFilter> filters, Patience patience) {
  protocol::DeleteAclsRequest request;
  for (AclFilter& filter : filters) {
    request.filters.push_back({.resource_type_filter = filter.resource_type,
                               .resource_name_filter = std::move(filter.resource),
                               .pattern_type_filter = filter.pattern_type,
                               .principal_filter = std::move(filter.principal),
                               .host_filter = std::move(filter.host),
                               .operation = filter.operation,
                               .permission_type = filter.permission});
  }
  WEIR_CO_TRY(const protocol::DeleteAclsResponse response, co_await cluster.call_any(std::move(request), patience));
  std::vector<AclBinding> gone;
  for (const auto& result : response.filter_results) {
    if (result.error_code != ErrorCode::kNone) co_return fail(response_error(result.error_code, result.error_message));
    for (const auto& acl : result.matching_acls) {
      if (acl.error_code != ErrorCode::kNone) co_return fail(response_error(acl.error_code, acl.error_message));
      gone.push_back(rule_of(acl, acl));
    }
  }
  std::ranges::sort(gone);
  co_return gone;
}

}  // namespace weir::client
