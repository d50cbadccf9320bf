#include "weir/node/http/http_quotas.h"

#include <algorithm>

#include "weir/http/json_response.h"
#include "weir/server/context.h"
#include "weir/server/quota/timed_start.h"

namespace weir::node {

using metadata::Quota;
using server::Usage;

namespace {

constexpr std::string_view kClientField = "Weir-Client";
constexpr std::string_view kDefaultClientId = "http";
constexpr size_t kClientIdMax = 256;

std::string client_of(const http::Request& request) {
  const std::string* const named = request.field(kClientField);
  return named == nullptr || named->empty() ? std::string(kDefaultClientId) : named->substr(0, kClientIdMax);
}

bool stores_records(const http::Request& request) { return request.method == "POST" && request.path().starts_with("/topics/"); }
bool is_live_request(const http::Request& request) { return request.path() == "/api/live"; }

int64_t whole_seconds(Duration throttle) { return (throttle + 1s - 1ns) / 1s; }
std::string quota_message(Duration throttle) { return fmt::format("quota exceeded; retry in {} s", whole_seconds(throttle)); }
http::Field retry_after(Duration throttle) { return {"Retry-After", fmt::format("{}", whole_seconds(throttle))}; }

}  // namespace

// Meters one request and its streamed response.
class HttpQuotas::RequestMeter {
 public:
  RequestMeter(server::Services& services, const auth::Caller& caller, const http::Request& request)
      : services_(services), is_live_(is_live_request(request)) {
    if (!caller.is_owner) server::log_in(session_, caller.principal);
    info_.client_id = client_of(request);
    info_.session = &session_;
  }

  // The delay caused by usage before this request.
  Duration pending_throttle(Quota bytes) {
    if (is_live_) return 0ms;
    return std::max(quotas().pending_throttle_time(table(), info_, bytes, now()),
                    quotas().pending_throttle_time(table(), info_, Quota::kRequest, now()));
  }
  void charge(const Usage& use) {
    Duration throttle = quotas().charge(table(), info_, use, now());
    if (is_live_) {
      const Duration own =
          quotas().time_at_quota_rate(table(), info_, Quota::kFetch, static_cast<double>(use.fetched_bytes), now());
      throttle = std::min({throttle, own, kLiveThrottleMax});
    }
    throttled_until_ = now() + throttle;
  }
  // The remaining delay for the last charge. Usage by other requests does not extend it.
  Duration remaining() const { return std::max<Duration>(throttled_until_ - now(), 0ms); }
  Task<void> throttle(runtime::StopToken gone) {
    const MonoTime until = now() + std::min(remaining(), kThrottleMax);
    if (until > now()) (void)co_await runtime::sleep_until(services_.environment.executor, until, std::move(gone));
  }

  bool is_live() const { return is_live_; }
  server::ClientQuotas& quotas() const { return services_.quotas; }

 private:
  const metadata::QuotaTable& table() const { return services_.metadata.image()->quotas; }
  MonoTime now() const { return services_.environment.executor.now(); }

  server::Services& services_;
  const bool is_live_;
  server::Session session_;
  server::RequestInfo info_;
  MonoTime throttled_until_;
};

class HttpQuotas::MeteredBody final : public http::BodyReader {
 public:
  MeteredBody(RequestMeter& meter, http::BodyReader& reader, runtime::StopToken stop)
      : meter_(meter), reader_(reader), stop_(std::move(stop)) {}

  Task<Result<std::string>> next() override {
    Result<std::string> piece = co_await reader_.next();
    if (!piece || piece->empty()) co_return piece;  // a completed upload gets its response without delay
    if (meter_.remaining() > kThrottleMax) co_return fail(ErrorCode::kThrottlingQuotaExceeded, quota_message(meter_.remaining()));
    co_await meter_.throttle(stop_);
    meter_.charge({.produced_bytes = piece->size()});
    co_return piece;
  }

 private:
  RequestMeter& meter_;
  http::BodyReader& reader_;
  runtime::StopToken stop_;
};

class HttpQuotas::MeteredResponse final : public http::BodySource {
 public:
  MeteredResponse(std::shared_ptr<RequestMeter> meter, std::unique_ptr<http::BodySource> source)
      : meter_(std::move(meter)), source_(std::move(source)) {}

  Task<std::string> next(runtime::StopToken gone) override {
    // A live event is built after the delay, so that it is current. The end of a result is not delayed.
    if (meter_->is_live()) co_await meter_->throttle(gone);
    Usage use;
    std::string piece = co_await server::timed_start(source_->next(gone), meter_->quotas(), &use.cpu_time);
    if (!piece.empty() && !meter_->is_live()) co_await meter_->throttle(std::move(gone));
    use.fetched_bytes = piece.size();
    meter_->charge(use);
    co_return piece;
  }

 private:
  std::shared_ptr<RequestMeter> meter_;
  std::unique_ptr<http::BodySource> source_;
};

Task<http::Response> HttpQuotas::handle_as(auth::Caller caller, http::Request request) {
  if (services_.metadata.image()->quotas.empty())
    co_return co_await next_handler_.handle_as(std::move(caller), std::move(request));
  const auto meter = std::make_shared<RequestMeter>(services_, caller, request);
  const bool stores = stores_records(request);
  const Duration pending_throttle = meter->pending_throttle(stores ? Quota::kProduce : Quota::kFetch);
  if (pending_throttle > kWaitMax) {
    http::Response rejection = http::json_error(429, quota_message(pending_throttle));
    rejection.fields.push_back(retry_after(pending_throttle));
    co_return rejection;
  }
  runtime::Executor& executor = services_.environment.executor;
  if (pending_throttle > 0ms) (void)co_await runtime::sleep_until(executor, executor.now() + pending_throttle, stop_.token());

  std::optional<MeteredBody> body;
  if (stores && request.reader != nullptr) request.reader = &body.emplace(*meter, *request.reader, stop_.token());
  Usage use;
  http::Response response = co_await server::timed_start(next_handler_.handle_as(std::move(caller), std::move(request)),
                                                         meter->quotas(), &use.cpu_time);
  if (!stores) use.fetched_bytes = response.body.size();
  meter->charge(use);
  // The quota ended the upload partway through the body.
  if (response.status == 429) response.fields.push_back(retry_after(meter->pending_throttle(Quota::kProduce)));
  if (response.source != nullptr) response.source = std::make_unique<MeteredResponse>(meter, std::move(response.source));
  co_return response;
}

}  // namespace weir::node
