#include "weir/server/pipeline.h"

#include "weir/protocol/frame.h"
#include "weir/server/context.h"
#include "weir/server/decoded_request.h"
#include "weir/server/handler_table.h"

namespace weir::server {

namespace {

Result<Request> parse_request(const SharedBytes& frame, Session& session, std::shared_ptr<DecodedRequest> decoded) {
  WEIR_TRY(protocol::RequestHead head, decoded != nullptr ? Result<protocol::RequestHead>(decoded->head) : protocol::read_request_head(frame));
  Request request;
  request.info.api_key = head.api_key;
  request.info.version = head.api_version;
  request.info.client_id = std::move(head.client_id);
  request.info.session = &session;
  request.correlation_id = head.correlation_id;
  request.bytes = frame.size();
  request.handler = find_handler(head.api_key, session.listener->serves_controller);
  if (head.api == nullptr || request.handler == nullptr) {
    return fail(ErrorCode::kUnsupportedVersion, fmt::format("API {} is not supported on listener {}", head.api_key, session.listener->name));
  }
  if (!head.api->served.has(head.api_version)) {
    if (head.api->key != protocol::ApiKey::kApiVersions) {
      return fail(ErrorCode::kUnsupportedVersion, fmt::format("{} version {} is not supported; supported versions: {} to {}", head.api->name, head.api_version,
                                                              head.api->served.first, head.api->served.last));
    }
    // A client newer than we are asks what we have: answer in version 0, whatever its body says.
    request.info.version = 0;
    request.info.is_version_unknown = true;
    return request;
  }
  if (decoded == nullptr) request.body = frame.slice(head.body_at, frame.size() - head.body_at);
  request.info.decoded = std::move(decoded);
  return request;
}

}  // namespace

Result<Request> read_request(SharedBytes frame, Session& session, MonoTime now, std::shared_ptr<DecodedRequest> decoded) {
  WEIR_TRY(Request request, parse_request(frame, session, std::move(decoded)));
  if (session.login != nullptr && !session.login->allows(request.info, now)) {
    // Such a client hears why, as from Kafka.
    request.is_out_of_turn = session.login->is_in_progress();
    if (request.is_out_of_turn) return request;
    const std::string_view why = session.login->is_authenticated()               ? "after the session expired; the client must re-authenticate"
                                 : session.listener->mechanisms.empty() ? "without the certificate of a node of this cluster"
                                                                        : "before authentication";
    return fail(ErrorCode::kIllegalSaslState, fmt::format("unexpected request for API {} {}", request.info.api_key, why));
  }
  return request;
}

Task<Result<Answer>> answer_request(Services& services, const Request& request) {
  WEIR_ASSERT(request.handler != nullptr, request.info.api_key);
  HandlerContext context(services, request.info);
  note_event("request: api key, correlation id", request.info.api_key, request.correlation_id);
  const MonoTime started = services.environment.executor.now();
  Result<Answer> answer = co_await request.handler->serve(context, request);
  services.request_metrics.count(request.info.api_key, services.environment.executor.now() - started);
  co_return answer;
}

}  // namespace weir::server
