// Requests that the controller decides by who asks. A broker wraps them in an Envelope, as Kafka's brokers do with all that they
// pass on. KIP-590.
#pragma once

#include "weir/auth/principal.h"
#include "weir/metadata/controller_link.h"
#include "weir/metadata/controller_requests.h"
#include "weir/protocol/envelope.h"

namespace weir::metadata {

struct Asker {
  auth::Principal who;
  std::string address;  // of his client
};

// An Envelope with the request in its highest version. Errors: those of encoding it.
Result<protocol::EnvelopeRequest> envelope_of(const Asker& asker, const rpc::Call& call);
// The answer that came in one. Errors: the envelope's own, kMalformedFrame.
Result<void> open_answer(const protocol::EnvelopeResponse& envelope, const rpc::Call& call);

// As ControllerLink::ask, with its errors.
template <protocol::WireMessage Request>
runtime::Task<Result<typename Request::Response>> ask_on_behalf(ControllerLink& controller, Asker asker, Request request,
                                                                rpc::Patience patience) {
  Result<typename Request::Response> answer;
  const rpc::Call call(request, *answer);
  WEIR_CO_TRY(protocol::EnvelopeRequest envelope, envelope_of(asker, call));
  WEIR_CO_TRY(const protocol::EnvelopeResponse wrapped, co_await controller.ask(std::move(envelope), std::move(patience)));
  WEIR_CO_CHECK(open_answer(wrapped, call));
  co_return answer;
}

// The controller's side: decides what is in an Envelope. Of requests that do not depend on who asks there is no need to wrap
// them, and they are refused.
Result<Decided> decide_envelope(Desk& desk, const void* request, void* answer);

}  // namespace weir::metadata
