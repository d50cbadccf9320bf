// SaslAuthenticate 0-2: one step of the SASL exchange. After the last step, requests run as the authenticated user.
// - SASL_AUTHENTICATION_FAILED is the same for a wrong password and an unknown user. It closes the connection after
//   connection.failed.authentication.delay.ms; the delay grows with each failure.
// - From version 1 the response has the session lifetime, set by connections.max.reauth.ms or by a token's expiry.
#include "weir/protocol/sasl_authenticate.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/login.h"

namespace weir::server {
namespace {

// The user name of a failed attempt is not recorded, because users sometimes type their password there.
void record_login(const HandlerContext& context, bool succeeded) {
  const Session& session = *context.request().session;
  context.services().audit.aggregate({.at = context.wall_ms(),
                                      .principal = succeeded ? session.principal : "",
                                      .address = session.peer->host,
                                      .action = "login",
                                      .outcome = succeeded ? "" : "refused"});
}

}  // namespace

Task<protocol::SaslAuthenticateResponse> sasl_authenticate(HandlerContext& context,
                                                           const protocol::SaslAuthenticateRequest& request) {
  protocol::SaslAuthenticateResponse response;
  Session& session = *context.request().session;
  if (session.login == nullptr) {
    response.error_code = ErrorCode::kIllegalSaslState;
    response.error_message = "SASL authentication is not enabled on this listener";
    co_return response;
  }
  Result<Login::Reply> reply = co_await session.login->authenticate(
      Bytes(request.auth_bytes.view().begin(), request.auth_bytes.view().end()), context.services().environment,
      failed_authentication_delay(context.services()), context.request().stop);
  if (reply) {
    response.auth_bytes = SharedBytes::copy_of(reply->message);
    response.session_lifetime_ms = reply->lifetime / 1ms;
    if (reply->principal) {
      log_in(session, *reply->principal);
      record_login(context, true);
    }
    co_return response;
  }
  record_login(context, false);
  response.error_code = reply.error().code();
  response.error_message = reply.error().message();
  if (session.login->has_failed()) context.close_connection();
  co_return response;
}

}  // namespace weir::server
