#include "weir/oauth/login_tokens.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/runtime/disk.h"

namespace weir::oauth {

namespace {

constexpr size_t kTokenBytesMax = 64 * 1024;  // more than any listener accepts

// Errors: disk errors; kNotFound if the file contains no token.
Task<Result<auth::Secret>> secret_in_file(runtime::Disk& disk, std::string path) {
  WEIR_CO_TRY(const Bytes text, co_await runtime::read_file(disk, path, kTokenBytesMax));
  std::string_view token = as_text(text);
  while (!token.empty() && static_cast<unsigned char>(token.back()) <= ' ') token.remove_suffix(1);
  while (!token.empty() && static_cast<unsigned char>(token.front()) <= ' ') token.remove_prefix(1);
  const bool is_token = std::ranges::all_of(token, [](unsigned char c) { return c > ' ' && c < 0x7F; });
  if (token.empty() || !is_token) co_return fail(ErrorCode::kNotFound, fmt::format("{} does not contain a token", path));
  co_return auth::Secret(std::string(token));
}

// True if a retry may succeed.
bool is_transient(ErrorCode code) {
  return code == ErrorCode::kUnavailable || code == ErrorCode::kConnectionRefused || code == ErrorCode::kConnectionClosed ||
         code == ErrorCode::kDeadlineExceeded;
}

}  // namespace

// Marks the refresh as finished, however its coroutine ends.
struct LoginTokens::RefreshGuard {
  explicit RefreshGuard(LoginTokens& tokens) : tokens(tokens) { tokens.is_refreshing_ = true; }
  ~RefreshGuard() {
    tokens.is_refreshing_ = false;
    tokens.refreshed_.notify_all();
  }
  LoginTokens& tokens;
};

std::shared_ptr<auth::TokenSource> LoginTokens::bind(const runtime::Environment& environment) const {
  auto bound = std::make_shared<LoginTokens>(settings_);
  bound->environment_.emplace(environment);
  return bound;
}

bool LoginTokens::is_fresh() const { return !token_.text.empty() && environment_->clock.wall_ms() < renew_at_; }

bool LoginTokens::is_unexpired() const {
  return !token_.text.empty() && token_.expires_at && environment_->clock.wall_ms() < *token_.expires_at;
}

Error LoginTokens::token_error(const Error& why) const {
  const bool is_final = why.code() == ErrorCode::kSaslAuthenticationFailed || why.code() == ErrorCode::kCancelled;
  const std::string message = why.message().empty() ? why.describe() : why.message();
  return {is_final ? why.code() : ErrorCode::kUnavailable,
          fmt::format("cannot obtain a token from {}: {}", settings_->url, message)};
}

Task<Result<auth::Secret>> LoginTokens::next(Deadline deadline, runtime::StopToken stop) {
  WEIR_ASSERT(environment_);
  runtime::Executor& executor = environment_->executor;
  while (is_refreshing_) {
    if (is_unexpired()) co_return token_.text;
    const Result<void> woken = co_await refreshed_.wait(executor, deadline, stop);
    if (!woken) co_return fail(token_error(woken.error()));
    if (!is_refreshing_ && failure_) co_return fail(*failure_);
  }
  if (is_fresh()) co_return token_.text;
  const RefreshGuard refresh(*this);
  failure_.reset();
  // The caller's deadline is ignored here. If it passes first, the token is cached for the next attempt.
  const Duration patience = is_unexpired() ? kRenewalMax : settings_->retry_timeout;
  Result<Token> response = co_await request_with_retries(Deadline::at(executor.now() + patience), stop);
  if (response) {
    const TimestampMs now = environment_->clock.wall_ms();
    const bool is_kept =
        response->expires_at && !provider_is_file();  // a token file is replaced externally, so it is read each time
    token_ = std::move(*response);
    renew_at_ = is_kept ? now + (*token_.expires_at - now) / 5 * 4 : 0;
    co_return token_.text;
  }
  if (is_unexpired()) co_return token_.text;
  Error why = token_error(response.error());
  // A cancellation is not a failure of the provider, so it is not shared with other callers.
  if (why.code() != ErrorCode::kCancelled) failure_.emplace(why);
  co_return fail(std::move(why));
}

Task<Result<Token>> LoginTokens::request_with_retries(Deadline deadline, runtime::StopToken stop) {
  runtime::Executor& executor = environment_->executor;
  int closed = 0;  // closed by the provider, or after a failed TLS handshake
  for (Duration pause = settings_->pause;; pause *= 2) {
    Result<Token> token =
        co_await request_once(Deadline::at(std::min(deadline.when, executor.now() + settings_->request_timeout)));
    if (token || !is_transient(token.error().code())) co_return token;
    if (token.error().code() == ErrorCode::kConnectionClosed && ++closed == kDisconnectsMax) co_return token;
    if (executor.now() + pause >= deadline.when) co_return token;
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + pause, stop));
  }
}

// A local configuration error is permanent and is not retried.
Task<Result<Token>> LoginTokens::request_once(Deadline deadline) {
  if (settings_->url.empty()) {
    const TimestampMs now = environment_->clock.wall_ms();
    auth::Secret made = unsigned_token(settings_->claims, now, settings_->claims_lifetime);
    co_return Token{.text = std::move(made), .expires_at = now + settings_->claims_lifetime / 1ms};
  }
  if (provider_ == nullptr) {
    auto provider = std::make_unique<Provider>(*environment_);
    const Result<void> opened = co_await provider->open(settings_->url, settings_->trust, settings_->proxy);
    if (!opened) co_return fail(ErrorCode::kSaslAuthenticationFailed, opened.error().describe());
    provider_ = std::move(provider);
  }
  co_return co_await read_token(deadline);
}

Task<Result<Token>> LoginTokens::read_token(Deadline deadline) {
  if (provider_->is_file()) {
    WEIR_CO_TRY(auth::Secret token, co_await secret_in_file(environment_->disk, provider_->path()));
    const std::optional<TimestampMs> expires_at = expiry_of(token.reveal());
    co_return Token{.text = std::move(token), .expires_at = expires_at};
  }
  std::optional<auth::Secret> assertion;
  if (!settings_->assertion_file.empty()) {
    WEIR_CO_TRY(assertion, co_await secret_in_file(environment_->disk, settings_->assertion_file));
  }
  WEIR_CO_TRY(const http::Response response, co_await provider_->send(token_request(settings_->client, assertion), deadline));
  co_return parse_token_response(response, environment_->clock.wall_ms());
}

}  // namespace weir::oauth
