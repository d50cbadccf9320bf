#include "weir/metadata/envelope.h"

#include "weir/base/ip_address.h"
#include "weir/metadata/controller/tokens.h"
#include "weir/protocol/frame.h"
#include "weir/protocol/internal/default_principal.h"

namespace weir::metadata {
namespace {

constexpr int16_t kPrincipalVersion = 0;  // precedes the serialized principal

// 4 or 16 bytes, according to the form of `text`. Falls back to 127.0.0.1 if it is not an IP address.
SharedBytes envelope_address(std::string_view text) {
  constexpr char kLoopback[] = {127, 0, 0, 1};
  const std::optional<IpAddress> address = IpAddress::parse(text);
  if (!address) return SharedBytes::copy_of(as_bytes(std::string_view(kLoopback, sizeof kLoopback)));
  return SharedBytes::copy_of(as_bytes(text.contains(':') ? address->ipv6_bytes() : address->bytes()));
}

SharedBytes joined(const std::vector<SharedBytes>& parts, size_t without) {
  size_t size = 0;
  for (const SharedBytes& part : parts) size += part.size();
  const SharedBytes whole = SharedBytes::allocate(size);
  auto at = whole.mutable_view().begin();
  for (const SharedBytes& part : parts) at = std::ranges::copy(part.view(), at).out;
  return whole.slice(without, size - without);
}

Result<SharedBytes> bytes_of(const auth::Principal& principal) {
  protocol::DefaultPrincipalData data;
  data.type = principal.type;
  data.name = principal.name;
  data.token_authenticated = principal.by_token;
  protocol::FrameWriter out;
  out.integer(kPrincipalVersion);
  WEIR_CHECK(protocol::encode(out, data, kPrincipalVersion));
  return joined(std::move(out).take(), 0);
}

Result<auth::Principal> principal_in(const std::optional<SharedBytes>& bytes) {
  if (!bytes || bytes->size() < sizeof kPrincipalVersion)
    return fail(ErrorCode::kMalformedFrame, "the Envelope request has no principal");
  const auto version = load_be<int16_t>(bytes->view().data());
  const ByteView body = bytes->view().subspan(sizeof kPrincipalVersion);
  WEIR_TRY(const protocol::DefaultPrincipalData data, protocol::decode<protocol::DefaultPrincipalData>(body, version));
  return auth::Principal{.type = data.type, .name = data.name, .by_token = data.token_authenticated};
}

template <typename Request, auto kFunction>
Result<ControllerResult> decide_for(const DecisionInputs& inputs, const auth::Principal& principal,
                                    const protocol::RequestHead& head, ByteView body, protocol::EnvelopeResponse& result) {
  WEIR_TRY(const Request request, protocol::decode<Request>(body, head.api_version));
  auto decision = kFunction(inputs.context, principal, request);
  WEIR_TRY(std::vector<SharedBytes> frame, protocol::response_frame(decision.response, head.api_version, head.correlation_id));
  result.response_data = joined(frame, protocol::kFrameSizeBytes);
  return ControllerResult{std::move(decision.records), decision.atomic};
}

}  // namespace

Result<protocol::EnvelopeRequest> envelope_of(const EnvelopeCaller& caller, const rpc::Call& call) {
  const protocol::ApiInfo& api = protocol::api_info(static_cast<protocol::ApiKey>(call.request_type.key));
  WEIR_TRY(const std::vector<SharedBytes> frame,
           protocol::request_frame(call.request_type, call.request, api.versions.last, 0, std::nullopt));
  protocol::EnvelopeRequest envelope;
  envelope.request_data = joined(frame, protocol::kFrameSizeBytes);
  WEIR_TRY(envelope.request_principal, bytes_of(caller.principal));
  envelope.client_host_address = envelope_address(caller.address);
  return envelope;
}

Result<void> unwrap_response(const protocol::EnvelopeResponse& envelope, const rpc::Call& call) {
  if (envelope.error_code != ErrorCode::kNone) return fail(envelope.error_code, "the controller rejected the forwarded request");
  if (!envelope.response_data) return fail(ErrorCode::kMalformedFrame, "the controller returned an empty Envelope response");
  const protocol::ApiInfo& api = protocol::api_info(static_cast<protocol::ApiKey>(call.request_type.key));
  const SharedBytes& frame = *envelope.response_data;
  int32_t correlation = 0;
  WEIR_TRY(const size_t body_at, protocol::read_response_head(frame, api, api.versions.last, correlation));
  const SharedBytes body = frame.slice(body_at, frame.size() - body_at);
  WEIR_CHECK(protocol::decode_into(call.answer_type, api.versions.last, body.view(), &body, call.answer));
  return {};
}

Result<ControllerResult> decide_envelope(DecisionInputs& inputs, const void* request, void* result) {
  const auto& envelope = *static_cast<const protocol::EnvelopeRequest*>(request);
  auto& response = *static_cast<protocol::EnvelopeResponse*>(result);
  const ByteView frame = envelope.request_data.view();
  WEIR_TRY(const protocol::RequestHead head, protocol::read_request_head(frame));
  WEIR_TRY(const auth::Principal principal, principal_in(envelope.request_principal));
  const ByteView body = frame.subspan(std::min(head.body_at, frame.size()));
  if (head.version_known()) {
    switch (head.api->key) {
      case protocol::ApiKey::kCreateDelegationToken:
        return decide_for<protocol::CreateDelegationTokenRequest, &create_delegation_token>(inputs, principal, head, body,
                                                                                            response);
      case protocol::ApiKey::kRenewDelegationToken:
        return decide_for<protocol::RenewDelegationTokenRequest, &renew_delegation_token>(inputs, principal, head, body,
                                                                                          response);
      case protocol::ApiKey::kExpireDelegationToken:
        return decide_for<protocol::ExpireDelegationTokenRequest, &expire_delegation_token>(inputs, principal, head, body,
                                                                                            response);
      default: break;
    }
  }
  response.error_code = ErrorCode::kUnsupportedVersion;
  return ControllerResult{};
}

}  // namespace weir::metadata
