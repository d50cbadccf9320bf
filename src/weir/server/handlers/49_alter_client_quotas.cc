// AlterClientQuotas 0-1: sets and removes quotas, with a result for each entity. Forwarded to the controller
// (metadata/controller/quotas.h). A broker enforces a change from the next request on.
#include "weir/protocol/alter_client_quotas.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::AlterClientQuotasResponse> alter_client_quotas(HandlerContext& context,
                                                              const protocol::AlterClientQuotasRequest& request) {
  Result<protocol::AlterClientQuotasResponse> decided = co_await context.controller().send(request, context.for_controller());
  if (decided) co_return std::move(*decided);
  protocol::AlterClientQuotasResponse rejected;
  for (const auto& entry : request.entries) {
    auto& response = rejected.entries.emplace_back();
    response.error_code = decided.error().code();
    response.error_message = decided.error().message();
    for (const auto& part : entry.entity) response.entity.push_back({part.entity_type, part.entity_name});
  }
  co_return rejected;
}

}  // namespace weir::server
