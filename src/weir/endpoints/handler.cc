#include "weir/endpoints/handler.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/core.h>

#include "weir/base/ip_address.h"
#include "weir/base/metric_text.h"
#include "weir/base/text.h"
#include "weir/codec/percent.h"
#include "weir/endpoints/arguments.h"
#include "weir/endpoints/openapi.h"
#include "weir/endpoints/signature.h"
#include "weir/http/json_response.h"
#include "weir/http/server.h"
#include "weir/http/text.h"

namespace weir::endpoints {
namespace {

using Access = sql::Endpoint::Access;

constexpr std::string_view kDescriptionPath = "/openapi.json";
constexpr std::string_view kClaimsField = "Weir-Claims";
constexpr size_t kIpv6NetworkBytes = 8;  // one subscriber has a whole /64

// Empty if the request has none.
std::string bearer_token_of(const http::Request& request) {
  constexpr std::string_view kScheme = "Bearer ";
  const std::string* const field = request.field("Authorization");
  if (field == nullptr || !equals_ignore_case(std::string_view(*field).substr(0, kScheme.size()), kScheme)) return "";
  return std::string(trim(std::string_view(*field).substr(kScheme.size())));
}

std::string token_in_body(const http::Request& request) {
  const Result<SentFields> fields = body_fields(request);
  if (!fields) return "";
  const auto found = std::ranges::find(*fields, sql::kTokenField, &SentField::name);
  return found == fields->end() || found->value.text.size() > http::Server::kHeaderBytesMax ? "" : found->value.text;
}

// The path is /name, /schema/name or /schema.name.
std::string endpoint_name_of(std::string_view path) {
  if (!path.starts_with('/')) return "";
  std::string name(path.substr(1));
  if (const size_t slash = name.find('/'); slash != std::string::npos) name[slash] = '.';
  return codec::percent_decoded(name).value_or("");
}

bool wants_events(const http::Request& request) {
  const std::string* const accept = request.field("Accept");
  return accept != nullptr && http::accept_quality(*accept, "text/event-stream") > 0 && accept->contains("text/event-stream") &&
         http::accept_quality(*accept, "text/event-stream") >= http::accept_quality(*accept, "application/json");
}

http::Response preflight_response(const http::Request& request) {
  http::Response response{
      .status = 204, .fields = {{"Access-Control-Allow-Methods", "GET, POST"}, {"Access-Control-Max-Age", "7200"}}, .body = {}};
  if (const std::string* const headers = request.field("Access-Control-Request-Headers"))
    response.fields.push_back({"Access-Control-Allow-Headers", *headers});
  return response;
}

http::Response wrong_method(std::string_view allowed) {
  http::Response response = http::json_error(405, fmt::format("use {}", allowed));
  response.fields.push_back({"Allow", std::string(allowed)});
  return response;
}

// The caller of a copy has no token, and states its claims.
Result<codec::JsonValue> stated_claims_of(const http::Request& request, const sql::Endpoint& endpoint) {
  if (!std::ranges::contains(endpoint.parameters, sql::ParameterSource::kClaim, &sql::Endpoint::Parameter::source))
    return codec::JsonValue();
  const std::string* const field = request.field(kClaimsField);
  Result<codec::JsonValue> claims = codec::parse_json(field == nullptr ? std::string_view() : *field);
  if (claims && claims->kind == codec::JsonValue::Kind::kObject) return claims;
  return fail(ErrorCode::kInvalidArgument,
              fmt::format(R"(the endpoint needs claims; send them as a JSON object: {}: {{"sub": "ann"}})", kClaimsField));
}

http::Response error_response(const Error& error, Duration retry_after) {
  const int status = error.code() == ErrorCode::kDeadlineExceeded ? 504 : http::status_of(error.code());
  http::Response response = http::json_error(status, error.message().empty() ? "the endpoint is unavailable" : error.message());
  if (status == 401) response.fields.push_back({"WWW-Authenticate", "Bearer"});
  if (status == 429)
    response.fields.push_back({"Retry-After", std::to_string(std::chrono::ceil<std::chrono::seconds>(retry_after).count())});
  return response;
}

}  // namespace

std::string Handler::Call::caller() const {
  if (user) return "user " + user->principal.text();
  if (token != nullptr) return "subject " + token->subject;
  const std::optional<IpAddress> address = IpAddress::parse(request.peer.host);
  return fmt::format("address {}", address ? address->bytes().substr(0, kIpv6NetworkBytes) : request.peer.host);
}

Handler::Handler(runtime::Environment& environment, const Backend& backend, HandlerOptions options)
    : environment_(environment), options_(std::move(options)), runner_(environment, backend) {
  if (options_.tokens != nullptr) tokens_.emplace(*options_.tokens);
}

http::BodyRule Handler::body_rule(const http::Request& head) const {
  return head.method == "POST" ? http::BodyRule{.bytes_max = kBodyBytesMax, .in_pieces = true} : http::BodyRule{.bytes_max = 0};
}

// Browsers also send the origin in a POST to the page's own server.
bool Handler::allows_origin(const http::Request& request, const std::string& origin) const {
  if (std::ranges::contains(options_.origins, "*") || std::ranges::contains(options_.origins, ascii_lower(origin))) return true;
  const std::string* const site = request.field("Sec-Fetch-Site");
  return site != nullptr && *site == "same-origin";
}

Task<http::Response> Handler::handle(http::Request request) {
  Call call{std::move(request)};
  const std::string* const origin = call.request.field("Origin");
  const bool is_allowed = origin == nullptr || allows_origin(call.request, *origin);
  Result<http::Response> result = fail(ErrorCode::kPermissionDenied, "this origin is not in weir.endpoints.allowed.origins");
  if (is_allowed) result = co_await route(&call);
  const bool has_failed = !result;
  http::Response response = finish(call, std::move(result));
  response.is_for_anybody = response.permits == nullptr;
  if (origin == nullptr || !is_allowed) co_return response;
  response.fields.push_back({"Access-Control-Allow-Origin", *origin});
  // navigator.sendBeacon needs this. Cookies authenticate nobody here.
  response.fields.push_back({"Access-Control-Allow-Credentials", "true"});
  if (has_failed) response.fields.push_back({"Access-Control-Expose-Headers", "Retry-After"});
  co_return response;
}

Task<http::Response> Handler::handle_copy(auth::Caller user, std::string name, http::Request request) {
  Call call{.request = std::move(request), .user = std::move(user)};
  Result<http::Response> result = co_await route_copy(&call, std::move(name));
  co_return finish(call, std::move(result));
}

http::Response Handler::finish(Call& call, Result<http::Response> result) {
  const bool is_public = result && !call.user && call.endpoint != nullptr && call.endpoint->definition->access == Access::kPublic;
  http::Response response = result ? std::move(*result) : error_response(result.error(), call.retry_after);
  if (call.endpoint != nullptr) ++responses_[call.endpoint->name][response.status];
  response.permits = std::move(call.permits);
  std::erase_if(response.fields, [](const http::Field& field) { return field.name == "Cache-Control"; });
  response.fields.push_back({"Cache-Control", is_public && response.source == nullptr ? "no-cache" : "private, no-store"});
  response.fields.push_back({"Vary", "Origin, Accept"});
  return response;
}

// The login takes the place of the token or the signature.
Task<Result<http::Response>> Handler::route_copy(Call* call, std::string name) {
  const bool is_post = call->request.method == "POST";
  WEIR_CO_CHECK(co_await runner_.authorize(call->user.value_or(auth::Caller()), name, is_post));
  const Result<ServedEndpointPtr> found = co_await runner_.find(std::move(name), true);
  if (!found && found.error().code() == ErrorCode::kNotFound)
    co_return fail(ErrorCode::kNotFound, "no copy has such an endpoint; call other endpoints at weir.endpoints.listener");
  WEIR_CO_TRY(call->endpoint, found);
  const sql::Endpoint& endpoint = *call->endpoint->definition;
  if (endpoint.is_insert != is_post) co_return wrong_method(endpoint.is_insert ? "POST" : "GET");
  WEIR_CO_TRY(const codec::JsonValue claims, stated_claims_of(call->request, endpoint));
  WEIR_CO_CHECK(limit_rate(*call));
  co_return co_await execute(call, &claims);
}

Task<Result<http::Response>> Handler::route(Call* call) {
  const http::Request& request = call->request;
  if (request.method == "OPTIONS") co_return preflight_response(request);
  const bool is_read = request.method == "GET" || request.method == "HEAD";
  if (request.path() == kDescriptionPath) {
    if (!is_read) co_return wrong_method("GET");
    co_return co_await describe(call);
  }
  WEIR_CO_TRY(call->endpoint, co_await runner_.find(endpoint_name_of(request.path()), false));
  const sql::Endpoint& endpoint = *call->endpoint->definition;
  if (endpoint.is_insert ? request.method != "POST" : !is_read) co_return wrong_method(endpoint.is_insert ? "POST" : "GET");
  if (endpoint.access == Access::kToken && (!endpoint.is_insert || request.field("Authorization") != nullptr))
    WEIR_CO_CHECK(co_await authenticate(call, bearer_token_of(request)));
  if (endpoint.is_insert) WEIR_CO_CHECK(co_await receive(call));
  WEIR_CO_CHECK(limit_rate(*call));
  co_return co_await execute(call, call->token == nullptr ? nullptr : &call->token->claims);
}

Task<Result<http::Response>> Handler::describe(Call* call) {
  const std::string token = bearer_token_of(call->request);
  if (!token.empty() && tokens_) WEIR_CO_CHECK(co_await authenticate(call, token));
  const Result<engine::EndpointAccess*> engine = runner_.backend().engine();
  if (!engine) co_return fail(ErrorCode::kUnavailable, "the server is starting or stopping");
  WEIR_CO_CHECK(limit_rate(*call));
  WEIR_CO_CHECK(co_await admit(call, http::RequestKind::kFinite));
  const std::vector<engine::ServedEndpoint> all = co_await runner_.call([&] { return (*engine)->list(); });
  co_return http::json_response(openapi_json(all, call->token != nullptr));
}

Task<Result<void>> Handler::authenticate(Call* call, std::string token) {
  if (token.empty())
    co_return fail(ErrorCode::kSaslAuthenticationFailed, "a token is required: send Authorization: Bearer TOKEN");
  if (!tokens_) {
    const Error cause(ErrorCode::kUnavailable,
                      "it requires a token; set weir.endpoints.token.issuer, weir.endpoints.token.audience and "
                      "weir.endpoints.token.jwks.url");
    co_return fail(runner_.report(call->endpoint->name, cause));
  }
  WEIR_CO_TRY(call->token, co_await tokens_->check(std::move(token), environment_.clock.wall_ms()));
  co_return Result<void>();
}

Task<Result<void>> Handler::admit(Call* call, http::RequestKind kind) {
  if (call->permits != nullptr || call->user) co_return Result<void>();
  WEIR_CO_TRY(call->permits, co_await admission_.admit(&call->request, kind, call->caller()));
  co_return Result<void>();
}

Result<void> Handler::limit_rate(Call& call) {
  constexpr uint64_t kDescriptionsPerSecond = 20;
  const sql::Endpoint* const endpoint = call.endpoint == nullptr ? nullptr : call.endpoint->definition.get();
  const std::string name = endpoint == nullptr ? "" : call.endpoint->name;
  call.retry_after =
      rates_.admit(name + '\0' + call.caller(), endpoint == nullptr ? kDescriptionsPerSecond : endpoint->requests_per_second,
                   endpoint == nullptr ? 5 * kDescriptionsPerSecond : endpoint->burst, environment_.executor.now());
  if (call.retry_after == Duration::zero()) return {};
  return fail(ErrorCode::kThrottlingQuotaExceeded, "too many requests");
}

Task<Result<void>> Handler::receive(Call* call) {
  http::Request& request = call->request;
  WEIR_CO_CHECK(co_await admit(call, http::RequestKind::kFinite));
  std::string body;
  for (bool has_more = true; has_more;) {
    WEIR_CO_TRY(const std::string piece, co_await http::next_piece(request));
    WEIR_CO_CHECK(http::reserve_body(request, body.size() + piece.size()));
    body += piece;
    has_more = !piece.empty();
  }
  request.body = std::move(body);
  // The endpoint may have changed while a slow sender had its request open.
  WEIR_CO_TRY(call->endpoint, co_await runner_.find(call->endpoint->name, false));
  const sql::Endpoint& endpoint = *call->endpoint->definition;
  if (!endpoint.is_insert) co_return fail(ErrorCode::kUnavailable, "the endpoint was replaced");
  const TimestampMs now = environment_.clock.wall_ms();
  if (call->token != nullptr && call->token->expires_at <= now)
    co_return fail(ErrorCode::kSaslAuthenticationFailed, "the token has expired");
  // FROM BODY would store a token that the body has.
  const bool keeps_body =
      std::ranges::count(endpoint.parameters, sql::ParameterSource::kBody, &sql::Endpoint::Parameter::source) > 0;
  if (endpoint.access == Access::kToken && call->token == nullptr)
    co_return co_await authenticate(call, keeps_body ? "" : token_in_body(request));
  if (endpoint.access != Access::kSignature) co_return Result<void>();
  const Result<void> verified = verify_signature(endpoint.signature, call->endpoint->secret.reveal(), request, now);
  if (verified || verified.error().code() == ErrorCode::kSaslAuthenticationFailed) co_return verified;
  co_return fail(runner_.report(call->endpoint->name, Error(ErrorCode::kUnavailable, verified.error().message())));
}

Task<Result<http::Response>> Handler::execute(Call* call, const codec::JsonValue* claims) {
  const ServedEndpointPtr& endpoint = call->endpoint;
  WEIR_CO_TRY(std::vector<columnar::Value> values, arguments_of(*endpoint->definition, call->request, claims));
  if (call->request.method == "GET" && wants_events(call->request)) {
    WEIR_CO_CHECK(co_await admit(call, http::RequestKind::kLive));
    Feeds::Subscriber subscriber{call->caller(), std::nullopt, call->user};
    if (call->token != nullptr) subscriber.expires_at = call->token->expires_at;
    WEIR_CO_TRY(std::unique_ptr<http::EventFeed> feed, co_await feeds_.subscribe(endpoint, std::move(values), subscriber));
    co_return http::event_stream(environment_.executor, std::move(feed));
  }
  std::optional<ResultRows> rows = runner_.try_run(*endpoint, values);
  if (!rows) {
    WEIR_CO_CHECK(co_await admit(call, http::RequestKind::kFinite));
    WEIR_CO_TRY(rows, co_await runner_.run(endpoint, std::move(values)));
  }
  std::string body = rows->body(endpoint->is_stale);
  // A request that has stored rows is not rejected afterwards.
  if (body.size() > kUnchargedResultBytesMax && !endpoint->definition->is_insert) {
    const auto memory = std::make_shared<FairMemory::Reservation>(&result_memory_, call->caller());
    WEIR_CO_CHECK(reserve_result(*memory, body.size()));
    call->permits = memory;
  }
  co_return http::json_response(std::move(body));
}

std::string Handler::metrics() const {
  std::string text;
  MetricRows requests(text, "weir_endpoint_requests_total", "counter", "Responses of an endpoint, by HTTP status.");
  for (const auto& [name, counts] : responses_) {
    for (const auto& [status, count] : counts)
      requests.add(fmt::format(R"(endpoint="{}",status="{}")", escaped_label(name), status), count);
  }
  MetricRows streams(text, "weir_endpoint_streams", "gauge", "Open streams of an endpoint.");
  std::map<std::string, size_t> open = feeds_.stream_counts();
  for (const auto& [name, counts] : responses_) streams.add(fmt::format(R"(endpoint="{}")", escaped_label(name)), open[name]);
  return text;
}

void Handler::request_stop() {
  admission_.request_stop();
  feeds_.request_stop();
}

}  // namespace weir::endpoints
