#include "weir/node/http/http_quotas.h"

#include <algorithm>

#include "weir/http/answer.h"
#include "weir/server/context.h"
#include "weir/server/quota/timed_start.h"

namespace weir::node {

using metadata::Quota;
using server::Usage;

namespace {

constexpr std::string_view kClientField = "Weir-Client";
constexpr std::string_view kClientOtherwise = "http";
constexpr size_t kClientIdMax = 256;

std::string client_of(const http::Request& request) {
  const std::string* const named = request.field(kClientField);
  return named == nullptr || named->empty() ? std::string(kClientOtherwise) : named->substr(0, kClientIdMax);
}

bool stores_records(const http::Request& request) { return request.method == "POST" && request.path().starts_with("/topics/"); }
bool asks_for_events(const http::Request& request) { return request.path() == "/api/live"; }

int64_t whole_seconds(Duration rest) { return (rest + 1s - 1ns) / 1s; }
std::string sentence_about(Duration rest) { return fmt::format("above your quota: go on in {} s", whole_seconds(rest)); }
http::Field retry_after(Duration rest) { return {"Retry-After", fmt::format("{}", whole_seconds(rest))}; }

}  // namespace

// One request, and what goes on after it.
class HttpQuotas::Visit {
 public:
  Visit(server::Services& services, const auth::Caller& caller, const http::Request& request)
      : services_(services), is_live_(asks_for_events(request)) {
    if (!caller.is_owner) server::log_in(session_, caller.who);
    info_.client_id = client_of(request);
    info_.session = &session_;
  }

  // For what was used before it came.
  Duration owed(Quota bytes) {
    if (is_live_) return 0ms;
    return std::max(quotas().pending_throttle_time(table(), info_, bytes, now()),
                    quotas().pending_throttle_time(table(), info_, Quota::kRequest, now()));
  }
  void charge(const Usage& use) {
    Duration rest = quotas().charge(table(), info_, use, now());
    if (is_live_) {
      const Duration own = quotas().time_for(table(), info_, Quota::kFetch, static_cast<double>(use.fetched_bytes), now());
      rest = std::min({rest, own, kLiveRestMax});
    }
    rests_until_ = now() + rest;
  }
  // For what was charged last. Nobody else's use makes it longer.
  Duration left() const { return std::max<Duration>(rests_until_ - now(), 0ms); }
  Task<void> rest(runtime::StopToken gone) {
    const MonoTime until = now() + std::min(left(), kRestMax);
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
  MonoTime rests_until_;
};

class HttpQuotas::MeteredBody final : public http::BodyReader {
 public:
  MeteredBody(Visit& visit, http::BodyReader& reader, runtime::StopToken stop)
      : visit_(visit), reader_(reader), stop_(std::move(stop)) {}

  Task<Result<std::string>> next() override {
    Result<std::string> piece = co_await reader_.next();
    if (!piece || piece->empty()) co_return piece;  // whoever has sent all hears at once what became of it
    if (visit_.left() > kRestMax) co_return fail(ErrorCode::kThrottlingQuotaExceeded, sentence_about(visit_.left()));
    co_await visit_.rest(stop_);
    visit_.charge({.produced_bytes = piece->size()});
    co_return piece;
  }

 private:
  Visit& visit_;
  http::BodyReader& reader_;
  runtime::StopToken stop_;
};

class HttpQuotas::MeteredAnswer final : public http::BodySource {
 public:
  MeteredAnswer(std::shared_ptr<Visit> visit, std::unique_ptr<http::BodySource> source)
      : visit_(std::move(visit)), source_(std::move(source)) {}

  Task<std::string> next(runtime::StopToken gone) override {
    // An event is made when it is sent; the end of a table need not wait.
    if (visit_->is_live()) co_await visit_->rest(gone);
    Usage use;
    std::string piece = co_await server::timed_start(source_->next(gone), visit_->quotas(), &use.busy);
    if (!piece.empty() && !visit_->is_live()) co_await visit_->rest(std::move(gone));
    use.fetched_bytes = piece.size();
    visit_->charge(use);
    co_return piece;
  }

 private:
  std::shared_ptr<Visit> visit_;
  std::unique_ptr<http::BodySource> source_;
};

Task<http::Response> HttpQuotas::answer(auth::Caller caller, http::Request request) {
  if (services_.metadata.image()->quotas.empty()) co_return co_await inside_.answer(std::move(caller), std::move(request));
  const auto visit = std::make_shared<Visit>(services_, caller, request);
  const bool stores = stores_records(request);
  const Duration owed = visit->owed(stores ? Quota::kProduce : Quota::kFetch);
  if (owed > kWaitMax) {
    http::Response refused = http::json_error(429, sentence_about(owed));
    refused.fields.push_back(retry_after(owed));
    co_return refused;
  }
  runtime::Executor& executor = services_.environment.executor;
  if (owed > 0ms) (void)co_await runtime::sleep_until(executor, executor.now() + owed, stop_.token());

  std::optional<MeteredBody> body;
  if (stores && request.reader != nullptr) request.reader = &body.emplace(*visit, *request.reader, stop_.token());
  Usage use;
  http::Response response =
      co_await server::timed_start(inside_.answer(std::move(caller), std::move(request)), visit->quotas(), &use.busy);
  if (!stores) use.fetched_bytes = response.body.size();
  visit->charge(use);
  // It ended within its body.
  if (response.status == 429) response.fields.push_back(retry_after(visit->owed(Quota::kProduce)));
  if (response.source != nullptr) response.source = std::make_unique<MeteredAnswer>(visit, std::move(response.source));
  co_return response;
}

}  // namespace weir::node
