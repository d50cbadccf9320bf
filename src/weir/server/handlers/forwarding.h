// Requests that a handler only passes on: to the controller, or to the metadata quorum. What they do is described where it is
// decided (metadata/controller/, raft/quorum.h).
#pragma once

#include "weir/protocol/frame.h"
#include "weir/server/context.h"

namespace weir::server {

// The answer, or one that says why there is none.
template <typename Response>
Response response_or_error(Result<Response> response) {
  if (response) return std::move(*response);
  Response rejected;
  rejected.error_code = response.error().code();
  if constexpr (requires { rejected.error_message = std::string(); }) rejected.error_message = response.error().message();
  return rejected;
}

template <typename Request>
Task<typename Request::Response> forward_to_controller(HandlerContext& context, const Request& request) {
  Result<typename Request::Response> response = co_await context.controller().send(request, context.for_controller());
  co_return response_or_error(std::move(response));
}

// The quorum as this node knows it: it says itself who leads.
template <typename Request>
Task<typename Request::Response> forward_to_quorum(HandlerContext& context, const Request& request) {
  Result<typename Request::Response> response =
      co_await context.services().metadata.quorum().answer(request, context.request().stop);
  co_return response_or_error(std::move(response));
}

// What people ask of any node, and its leader does.
template <typename Request>
Task<typename Request::Response> forward_to_quorum_leader(HandlerContext& context, const Request& request) {
  if (context.on_controller() || context.services().metadata.quorum().leads())
    co_return co_await forward_to_quorum(context, request);
  co_return co_await forward_to_controller(context, request);
}

}  // namespace weir::server
