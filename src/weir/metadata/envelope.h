// Requests that the controller decides by who asks. A broker wraps them in an Envelope, as Kafka's brokers do with all that they
// pass on. KIP-590.
#pragma once

#include "weir/auth/principal.h"
#include "weir/metadata/controller_link.h"
#include "weir/metadata/controller_requests.h"
#include "weir/protocol/envelope.h"

namespace weir::metadata {

struct EnvelopeCaller {
  auth::Principal who;
  std::string address;  // of his client
};

// An Envelope with the request in its highest version. Errors: those of encoding it.
Result<protocol::EnvelopeRequest> envelope_of(const EnvelopeCaller& caller, const rpc::Call& call);
// The answer that came in one. Errors: the envelope's own, kMalformedFrame.
Result<void> unwrap_response(const protocol::EnvelopeResponse& envelope, const rpc::Call& call);

// As ControllerLink::send, with its errors.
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

// The controller's side: decides what is in an Envelope. Of requests that do not depend on who asks there is no need to wrap
// them, and they are refused.
Result<ControllerResult> decide_envelope(DecisionInputs& inputs, const void* request, void* response);

}  // namespace weir::metadata
