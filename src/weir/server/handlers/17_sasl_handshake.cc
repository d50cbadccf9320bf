// SaslHandshake 0-1: selects the SASL mechanism. The response lists the mechanisms enabled on the listener.
// - After version 0 the exchange continues in raw frames; after version 1, in SaslAuthenticate requests.
// - UNSUPPORTED_SASL_MECHANISM closes the connection.
// - ILLEGAL_SASL_STATE if the listener does not use SASL, or the client is authenticated and need not re-authenticate.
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
