// Handlers that forward a request unchanged to the controller or the metadata quorum. The requests are documented where they are
// handled (metadata/controller/, raft/quorum.h).
#pragma once

#include "weir/protocol/frame.h"
#include "weir/server/context.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/reject_all.h"

namespace weir::server {

// Returns the response on success, or a new response that carries the error.
template <typename Response>
Response response_or_error(Result<Response> response) {
  if (response) return std::move(*response);
  Response rejected;
  reject_one(rejected, response.error());
  return rejected;
}

template <typename Request>
Task<typename Request::Response> forward_to_controller(HandlerContext& context, const Request& request) {
  Result<typename Request::Response> response = co_await context.controller().send(request, context.for_controller());
  co_return response_or_error(std::move(response));
}

// For a change whose response has no error of its own: a failure is reported for each item of the request.
template <typename Request>
Task<typename Request::Response> forward_items(HandlerContext& context, const Request& request) {
  Result<typename Request::Response> decided = co_await context.controller().send(request, context.for_controller());
  if (decided) co_return std::move(*decided);
  typename Request::Response rejected;
  reject_all(request, rejected, decided.error());
  co_return rejected;
}

// CreateAcls and DeleteAcls (metadata/controller/acls.cc). Without an authorizer, each item fails with SECURITY_DISABLED.
template <typename Request>
Task<typename Request::Response> forward_acl_change(HandlerContext& context, const Request& request) {
  if (context.services().authorizer.is_enabled()) co_return co_await forward_items(context, request);
  typename Request::Response rejected;
  reject_all(request, rejected, Error(ErrorCode::kSecurityDisabled, kNoAuthorizer));
  co_return rejected;
}

// Passes the request to this node's replica of the quorum. If that replica is not the leader, the response names the leader.
template <typename Request>
Task<typename Request::Response> forward_to_quorum(HandlerContext& context, const Request& request) {
  Result<typename Request::Response> response =
      co_await context.services().metadata.quorum().answer(request, context.request().stop);
  co_return response_or_error(std::move(response));
}

// Forwards an administrative request, which any node accepts, to the quorum's leader.
template <typename Request>
Task<typename Request::Response> forward_to_quorum_leader(HandlerContext& context, const Request& request) {
  if (context.on_controller() || context.services().metadata.quorum().leads())
    co_return co_await forward_to_quorum(context, request);
  co_return co_await forward_to_controller(context, request);
}

}  // namespace weir::server
