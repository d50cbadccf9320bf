// CreateAcls 1-3: adds access rules, one by one; one that is there already succeeds. Decided by the controller
// (metadata/controller/acls.h); each broker obeys them from the next request on.
//   SECURITY_DISABLED for each rule where no authorizer is named.
#include "weir/protocol/create_acls.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::CreateAclsResponse> create_acls(HandlerContext& context, const protocol::CreateAclsRequest& request) {
  Result<protocol::CreateAclsResponse> decided = fail(ErrorCode::kSecurityDisabled, kNoAuthorizer);
  if (context.services().authorizer.is_enabled()) decided = co_await context.controller().send(request, context.for_controller());
  if (decided) co_return std::move(*decided);
  protocol::CreateAclsResponse refused;
  for (size_t i = 0; i < request.creations.size(); ++i) {
    refused.results.push_back({.error_code = decided.error().code(), .error_message = decided.error().message()});
  }
  co_return refused;
}

}  // namespace weir::server
