// DescribeAcls 1-3: the access rules that match a filter, by resource.
//   SECURITY_DISABLED where no authorizer is named: nobody obeys them.
#include <map>
#include <tuple>

#include "weir/metadata/acl_filter.h"
#include "weir/protocol/describe_acls.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::DescribeAclsResponse> describe_acls(HandlerContext& context, const protocol::DescribeAclsRequest& request) {
  protocol::DescribeAclsResponse response;
  response.error_message.reset();
  const auto refuse = [&](ErrorCode code, std::string why) {
    response.error_code = code;
    response.error_message = std::move(why);
  };
  const Result<metadata::AclFilter> filter = metadata::acl_filter_of(request);
  if (!context.services().authorizer.is_enabled()) {
    refuse(ErrorCode::kSecurityDisabled, kNoAuthorizer);
  } else if (!filter) {
    refuse(filter.error().code(), filter.error().message());
  }
  if (response.error_code != ErrorCode::kNone) co_return response;
  std::map<std::tuple<int8_t, std::string_view, int8_t>, size_t> rows;
  for (const auto& [id, acl] : context.image().acls) {
    if (!filter->matches(acl)) continue;
    const auto [row, is_new] = rows.try_emplace({acl.resource_type, acl.resource_name, acl.pattern_type}, response.resources.size());
    if (is_new) {
      auto& resource = response.resources.emplace_back();
      resource.resource_type = acl.resource_type;
      resource.resource_name = acl.resource_name;
      resource.pattern_type = acl.pattern_type;
    }
    response.resources[row->second].acls.push_back(
        {.principal = acl.principal, .host = acl.host, .operation = acl.operation, .permission_type = acl.permission_type});
  }
  co_return response;
}

}  // namespace weir::server
