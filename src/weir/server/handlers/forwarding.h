// Requests that a handler only passes on: to the controller, or to the metadata quorum. What they do is described where it is
// decided (metadata/controller/, raft/quorum.h).
#pragma once

#include "weir/protocol/frame.h"
#include "weir/server/context.h"

namespace weir::server {

// The answer, or one that says why there is none.
template <typename Response>
Response answer_or_refusal(Result<Response> answer) {
  if (answer) return std::move(*answer);
  Response refused;
  refused.error_code = answer.error().code();
  if constexpr (requires { refused.error_message = std::string(); }) refused.error_message = answer.error().message();
  return refused;
}

template <typename Request>
Task<typename Request::Response> ask_controller(HandlerContext& context, const Request& request) {
  Result<typename Request::Response> answer = co_await context.controller().ask(request, context.for_controller());
  co_return answer_or_refusal(std::move(answer));
}

// The quorum as this node knows it: it says itself who leads.
template <typename Request>
Task<typename Request::Response> ask_quorum(HandlerContext& context, const Request& request) {
  Result<typename Request::Response> answer =
      co_await context.services().metadata.quorum().answer(request, context.request().stop);
  co_return answer_or_refusal(std::move(answer));
}

// What people ask of any node, and its leader does.
template <typename Request>
Task<typename Request::Response> ask_quorum_leader(HandlerContext& context, const Request& request) {
  if (context.on_controller() || context.services().metadata.quorum().leads()) co_return co_await ask_quorum(context, request);
  co_return co_await ask_controller(context, request);
}

}  // namespace weir::server
