#include "weir/http/client.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/http/exchange.h"
#include "weir/http/outbound_dialer.h"
#include "weir/http/request_retry.h"
#include "weir/tls/certificate_reloader.h"
#include "weir/tls/network.h"

namespace weir::http {

using runtime::Stream;

namespace {

// MinIO closes the connection after it rejects a conditional PUT, without "Connection: close". The next write would be lost.
bool may_close_unannounced(const Request& request, const Response& response) {
  return response.status >= 300 && (response.status != 404 || request.method != "GET");
}

}  // namespace

Client::Client(const runtime::Environment& env, Url url, ClientOptions options)
    : env_(env), url_(std::move(url)), options_(std::move(options)), is_proxied_(options_.proxy.applies_to(url_.server.host)) {}

Client::~Client() = default;

Task<Result<void>> Client::set_up_tls(tls::Settings settings) {
  WEIR_ASSERT(tls_ == nullptr);
  if (!url_.is_secure) co_return Result<void>();
  WEIR_CO_TRY(certificates_, co_await tls::CertificateReloader::open(env_, tls::Side::kClient, std::move(settings)));
  tls_ = std::make_unique<tls::Network>(env_, nullptr, certificates_.get());
  co_return Result<void>();
}

void Client::add_proxy_credentials(Request& request) const {
  if (!options_.proxy.authorization().empty()) request.fields.push_back({"Proxy-Authorization", options_.proxy.authorization()});
}

Task<Result<Response>> Client::send(Request request, RequestLimits limits, BulkBodies bulk) {
  WEIR_ASSERT(url_.is_secure == (tls_ != nullptr));
  if (limits.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  if (request.field("Host") == nullptr) request.fields.push_back({"Host", url_.authority});
  if (!options_.reuses_connections) request.fields.push_back({"Connection", "close"});
  if (is_forwarded()) {
    request.target.insert(0, "http://" + url_.authority);
    add_proxy_credentials(request);
  }
  Result<Response> response = co_await send_prepared(std::move(request), std::move(limits), bulk);
  if (response && is_forwarded() && response->status == kProxyAuthenticationRequired)
    response = fail(ErrorCode::kUnavailable, proxy_rejection(response->status));
  if (response || !is_proxied_) co_return response;
  co_return fail(response.error().within(fmt::format("{} through proxy {}", url_.authority, options_.proxy.server().text())));
}

// Makes at most two attempts: on an idle connection, and on a new one.
Task<Result<Response>> Client::send_prepared(Request request, RequestLimits limits, BulkBodies bulk) {
  for (std::unique_ptr<Stream> stream = take_idle();; stream = nullptr) {
    const bool was_idle = stream != nullptr;
    if (!was_idle) {
      WEIR_CO_TRY(stream, co_await connect(limits));
    }
    Exchange exchange(env_.executor, *stream, url_.server.text(), request, limits, bulk);
    Result<Response> response = co_await exchange.run(was_idle);
    if (exchange.is_reusable() && !may_close_unannounced(request, *response)) keep_idle(std::move(stream), *response);
    const bool was_stale = was_idle && !response && response.error().code() == ErrorCode::kConnectionClosed;
    const bool may_send = !exchange.has_sent() || (request.method == "GET" && !exchange.has_received());
    if (!was_stale || !may_send) co_return response;
  }
}

Task<Result<std::unique_ptr<Stream>>> Client::connect(RequestLimits limits) {
  if (certificates_ != nullptr) co_await certificates_->check();
  if (limits.connect_timeout > 0s)
    limits.deadline = Deadline::at(std::min(limits.deadline.when, env_.executor.now() + limits.connect_timeout));
  Result<std::unique_ptr<Stream>> stream;
  if (is_proxied_)
    stream = co_await connect_through_proxy(limits);
  else if (options_.outbound != nullptr)
    stream = co_await options_.outbound->connect(url_.server, limits.deadline);
  else
    stream = co_await env_.network.connect(url_.server, limits.deadline);
  if (!stream || tls_ == nullptr) co_return stream;
  co_return tls_->dial(std::move(*stream), url_.server.host);
}

// The outbound rules apply to the server. They do not apply to the proxy, which the operator has chosen.
Task<Result<std::unique_ptr<Stream>>> Client::connect_through_proxy(RequestLimits limits) {
  if (options_.outbound != nullptr) WEIR_CO_CHECK(co_await options_.outbound->check_for_proxy(url_.server, limits.deadline));
  Result<std::unique_ptr<Stream>> stream = co_await env_.network.connect(options_.proxy.server(), limits.deadline);
  if (!stream) co_return fail(ErrorCode::kUnavailable, stream.error().message());
  if (is_forwarded()) co_return stream;
  Request request{.method = "CONNECT", .target = url_.server.text(), .fields = {{"Host", url_.server.text()}}, .body = {}};
  add_proxy_credentials(request);
  Exchange exchange(env_.executor, **stream, "the proxy", request, limits);
  WEIR_CO_TRY(const Response response, co_await exchange.run());
  if (response.status / 100 != 2) co_return fail(ErrorCode::kUnavailable, proxy_rejection(response.status));
  co_return stream;
}

std::unique_ptr<Stream> Client::take_idle() {
  trim_idle();
  if (idle_.empty()) return nullptr;
  std::unique_ptr<Stream> stream = std::move(idle_.back().stream);
  idle_.pop_back();
  return stream;
}

void Client::keep_idle(std::unique_ptr<Stream> stream, const Response& response) {
  if (!options_.reuses_connections) return;
  // Tinyproxy closes the connection after each response without announcing it.
  const std::string* const connection = find_field(response.fields, "Connection");
  if (is_forwarded() && (connection == nullptr || !equals_ignore_case(*connection, "keep-alive"))) return;
  idle_.push_back({std::move(stream), env_.executor.now() + kIdleTimeMax});
  trim_idle();
}

void Client::trim_idle() {
  while (!idle_.empty() && (idle_.size() > options_.idle_connections_max || idle_.front().expires <= env_.executor.now()))
    idle_.pop_front();
  if (!idle_.empty()) env_.executor.arm(*this, idle_.front().expires);
}

runtime::Task<Result<Response>> Client::send_patiently(Request request, RequestLimits limits) {
  for (RequestRetry retry(env_, limits.stop, false);;) {
    Result<Response> response = co_await send(request, limits);
    if (!response || response->status != 429) co_return response;
    if (env_.executor.now() + requested_delay(*response, env_.clock.wall_ms()) >= limits.deadline.when) co_return response;
    const Result<void> is_due = co_await retry.after_failure(Error(ErrorCode::kUnavailable), &*response);
    if (!is_due || env_.executor.now() >= limits.deadline.when) co_return response;
  }
}

}  // namespace weir::http
