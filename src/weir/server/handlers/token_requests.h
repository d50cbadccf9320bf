// Authorization and forwarding of delegation token requests. The controller receives the caller's principal in an Envelope.
#pragma once

#include "weir/metadata/envelope.h"
#include "weir/server/context.h"

namespace weir::server {

inline constexpr int16_t kFirstVersionWithRequester = 3;  // the first version whose responses name the requester

inline auth::Principal caller_of(const HandlerContext& context) {
  const Session& session = *context.request().session;
  auth::Principal caller = auth::Principal::parse(session.principal);
  caller.by_token = session.by_token;
  return caller;
}

// Whether the caller may send token requests. Anonymous callers may not. Callers authenticated with a token may not either,
// because they could extend their access by creating a new token.
inline bool may_use_tokens(const auth::Principal& caller) { return !caller.is_anonymous() && !caller.by_token; }

template <typename Request>
Task<typename Request::Response> forward_token_request(HandlerContext& context, const Request& request) {
  typename Request::Response rejected;
  rejected.error_code = ErrorCode::kDelegationTokenRequestNotAllowed;
  if constexpr (requires { rejected.expiry_timestamp_ms; }) rejected.expiry_timestamp_ms = -1;
  const auth::Principal caller = caller_of(context);
  if (!may_use_tokens(caller)) co_return rejected;
  auto response = co_await metadata::send_in_envelope(context.controller(), {caller, context.request().session->peer->host},
                                                      request, context.for_controller());
  if (response) co_return std::move(*response);
  rejected.error_code = response.error().code();
  co_return rejected;
}

}  // namespace weir::server
