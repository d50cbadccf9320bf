// Forwarding of requests whose outcome depends on the caller's identity. The broker wraps them in an Envelope with the principal,
// as Kafka's brokers do with every forwarded request. KIP-590.
#pragma once

#include "weir/auth/principal.h"
#include "weir/metadata/controller_link.h"
#include "weir/metadata/controller_requests.h"
#include "weir/protocol/envelope.h"

namespace weir::metadata {

struct EnvelopeCaller {
  auth::Principal principal;
  std::string address;  // the client's IP address
};

// Wraps the request, encoded at its highest version. Propagates errors from the encoder.
Result<protocol::EnvelopeRequest> envelope_of(const EnvelopeCaller& caller, const rpc::Call& call);
// Decodes the wrapped response into `call`. Errors: the Envelope's error code, kMalformedFrame.
Result<void> unwrap_response(const protocol::EnvelopeResponse& envelope, const rpc::Call& call);

// Sends `request` to the active controller in an Envelope. Propagates errors from ControllerLink::send().
template <protocol::WireMessage Request>
runtime::Task<Result<typename Request::Response>> send_in_envelope(ControllerLink& controller, EnvelopeCaller caller,
                                                                   Request request, rpc::Patience patience) {
  Result<typename Request::Response> response;
  const rpc::Call call(request, *response);
  WEIR_CO_TRY(protocol::EnvelopeRequest envelope, envelope_of(caller, call));
  WEIR_CO_TRY(const protocol::EnvelopeResponse wrapped, co_await controller.send(std::move(envelope), std::move(patience)));
  WEIR_CO_CHECK(unwrap_response(wrapped, call));
  co_return response;
}

// Handles the wrapped request on the controller. Only delegation token requests are supported; all others are forwarded without
// an Envelope.
Result<ControllerResult> decide_envelope(DecisionInputs& inputs, const void* request, void* response);

}  // namespace weir::metadata
