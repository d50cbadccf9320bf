#include "weir/server/pipeline.h"

#include "weir/protocol/frame.h"
#include "weir/server/context.h"
#include "weir/server/decoded_request.h"
#include "weir/server/handler_table.h"
#include "weir/server/quota/request_elements.h"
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

bool transfers_records(const Request& request) {
  using enum protocol::ApiKey;
  const auto key = static_cast<protocol::ApiKey>(request.info.api_key);
  return key == kProduce || key == kFetch || key == kShareFetch || key == kShareAcknowledge;
}

// The transfer of records is limited only by quotas. A request can avoid a denial by naming no existing partition, so a costly one
// also requires a permission on some topic.
bool is_authorized_transfer(const HandlerContext& context, const Request& request, Duration cost) {
  constexpr Duration kUncheckedCostMax = 100us;
  if (!transfers_records(request) || context.has_denial()) return false;
  const bool writes = request.info.api_key == static_cast<int16_t>(protocol::ApiKey::kProduce);
  return cost <= kUncheckedCostMax ||
         context.may_on_any(writes ? security::Operation::kWrite : security::Operation::kRead, security::ResourceType::kTopic);
}

// Charges the work of a request up to its first wait, before the next request of the user can start. Later work cannot be
// measured, so a large request counts at least by its size.
class [[nodiscard]] ChargedStart {
 public:
  ChargedStart(Task<Result<Answer>>&& task, const HandlerContext& context, const Request& request, UserPace& pace)
      : start_(timed_start(std::move(task), context.services().quotas, &cost_)), context_(context), request_(request), pace_(pace) {}

  bool await_ready() const noexcept { return false; }
  std::coroutine_handle<> await_suspend(std::coroutine_handle<> awaiting) {
    constexpr size_t kLargeRequestBytes = 4096;
    constexpr Duration kCostPerByte = 100ns;
    const std::coroutine_handle<> next = start_.await_suspend(awaiting);
    if (is_authorized_transfer(context_, request_, cost_)) return next;
    if (!transfers_records(request_) && request_.bytes >= kLargeRequestBytes)
      cost_ = std::max(cost_, static_cast<int64_t>(request_.bytes) * kCostPerByte);
    pace_.charge(cost_, context_.now());
    return next;
  }
  Result<Answer> await_resume() { return start_.await_resume(); }

 private:
  Duration cost_{0};
  TimedStart<Result<Answer>> start_;
  const HandlerContext& context_;
  const Request& request_;
  UserPace& pace_;
};

[[gnu::noinline]] Task<Result<Answer>> serve_at_pace(HandlerContext* context, const Request* request, std::shared_ptr<UserPace> pace) {
  if (!transfers_records(*request)) WEIR_CO_CHECK(check_request_bytes(*context, *request));
  if (pace->must_wait(context->now())) {
    if (!pace->has_room(request->bytes)) {
      co_return fail(ErrorCode::kUnavailable, fmt::format("{} has more than {} MiB of requests that wait for its share of the broker",
                                                          request->info.session->principal, UserPace::kWaitingBytesMax >> 20));
    }
    WEIR_CO_CHECK(co_await pace->wait(&context->executor(), request->info.stop, request->bytes));
  }
  co_return co_await ChargedStart(request->handler->serve(*context, *request), *context, *request, *pace);
}

}  // namespace

std::shared_ptr<UserPace> pace_of(Services& services, Session& session) {
  if (session.is_this_node || (session.login != nullptr && !session.login->is_authenticated())) return nullptr;
  if (!session.pace) {
    const bool is_node = services.authorizer.may(session.principal, session.peer->host, security::Operation::kClusterAction,
                                                 security::kCluster, session.groups);
    session.pace = is_node ? nullptr : services.paces.of(session.principal, services.environment.executor.now());
  }
  return *session.pace;
}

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
