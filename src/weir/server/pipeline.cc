#include "weir/server/pipeline.h"

#include "weir/protocol/frame.h"
#include "weir/server/context.h"
#include "weir/server/decoded_request.h"
#include "weir/server/handler_table.h"
#include "weir/server/quota/timed_start.h"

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

// Null for a client that has yet to log in, and for a user that may act as a node, as every user may without an authorizer.
std::shared_ptr<UserPace> pace_of(Services& services, Session& session) {
  if (session.is_this_node || (session.login != nullptr && !session.login->is_authenticated())) return nullptr;
  if (!session.pace) {
    const bool is_node =
        services.authorizer.may(session.principal, session.peer->host, security::Operation::kClusterAction, security::kCluster);
    session.pace = is_node ? nullptr : services.paces.of(session.principal, services.environment.executor.now());
  }
  return *session.pace;
}

bool transfers_records(const Request& request) {
  using enum protocol::ApiKey;
  const auto key = static_cast<protocol::ApiKey>(request.info.api_key);
  return key == kProduce || key == kFetch || key == kShareFetch || key == kShareAcknowledge;
}

// The transfer of records is limited only by quotas, unless it is denied. A large request is charged by its size beforehand,
// because only the work before its first wait can be measured.
[[gnu::noinline]] Task<Result<Answer>> serve_at_pace(HandlerContext* context, const Request* request, std::shared_ptr<UserPace> pace) {
  constexpr size_t kLargeRequestBytes = 4096;
  constexpr Duration kCostPerByte = 100ns;
  if (pace->must_wait(context->now())) WEIR_CO_CHECK(co_await pace->wait(&context->executor(), request->info.stop));
  const bool is_large = !transfers_records(*request) && request->bytes >= kLargeRequestBytes;
  const Duration estimate = is_large ? static_cast<int64_t>(request->bytes) * kCostPerByte : 0ns;
  pace->charge(estimate, context->now());
  Duration cost{0};
  Result<Answer> answer = co_await timed_start(request->handler->serve(*context, *request), context->services().quotas, &cost);
  if (cost > estimate && (context->has_denial() || !transfers_records(*request))) pace->charge(cost - estimate, context->now());
  co_return answer;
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
  std::shared_ptr<UserPace> pace = pace_of(services, *request.info.session);
  Task<Result<Answer>> serving =
      pace == nullptr ? request.handler->serve(context, request) : serve_at_pace(&context, &request, std::move(pace));
  Result<Answer> answer = co_await std::move(serving);
  services.request_metrics.count(request.info.api_key, services.environment.executor.now() - started);
  co_return answer;
}

}  // namespace weir::server
