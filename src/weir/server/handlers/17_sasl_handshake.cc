// SaslHandshake 0-1: names the mechanism of the login that follows; the answer lists those that the listener takes.
//   UNSUPPORTED_SASL_MECHANISM ends the connection. ILLEGAL_SASL_STATE where nobody is asked, or somebody is in already and need
//   not log in again.
//   After version 0 the exchange goes on in bare frames; after 1 in SaslAuthenticate.
#include "weir/protocol/sasl_handshake.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/login.h"

namespace weir::server {

Task<protocol::SaslHandshakeResponse> sasl_handshake(HandlerContext& context, const protocol::SaslHandshakeRequest& request) {
  protocol::SaslHandshakeResponse response;
  const Session& session = *context.request().session;
  if (session.login == nullptr) {
    response.error_code = ErrorCode::kIllegalSaslState;
    co_return response;
  }
  response.mechanisms = session.listener->mechanisms;
  const Result<void> chosen =
      session.login->select_mechanism(request.mechanism, context.version() == 0, context.services().environment);
  if (chosen) co_return response;
  response.error_code = chosen.error().code();
  if (response.error_code == ErrorCode::kUnsupportedSaslMechanism) context.close_connection();
  co_return response;
}

}  // namespace weir::server
