// DeleteAcls 1-3: takes away the access rules that match any filter, all at once. Decided by the controller
// (metadata/controller/acls.h).
//   SECURITY_DISABLED for each filter where no authorizer is named.
#include "weir/protocol/delete_acls.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::DeleteAclsResponse> delete_acls(HandlerContext& context, const protocol::DeleteAclsRequest& request) {
  Result<protocol::DeleteAclsResponse> decided = fail(ErrorCode::kSecurityDisabled, kNoAuthorizer);
  if (context.services().authorizer.is_enabled()) decided = co_await context.controller().send(request, context.for_controller());
  if (decided) co_return std::move(*decided);
  protocol::DeleteAclsResponse refused;
  for (size_t i = 0; i < request.filters.size(); ++i) {
    refused.filter_results.push_back(
        {.error_code = decided.error().code(), .error_message = decided.error().message(), .matching_acls = {}});
  }
  co_return refused;
}

}  // namespace weir::server
