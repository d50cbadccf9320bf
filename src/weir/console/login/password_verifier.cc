#include "weir/console/login/password_verifier.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/auth/exchange.h"
#include "weir/base/backoff.h"
#include "weir/console/login/ticket.h"

namespace weir::console {

namespace {

constexpr size_t kRunSecretBytes = 32;

std::unexpected<Error> invalid_credentials() {
  return fail(ErrorCode::kSaslAuthenticationFailed, "invalid user name or password");
}

}  // namespace

PasswordVerifier::PasswordVerifier(runtime::Environment& env, const auth::Credentials& credentials)
    : env_(env), credentials_(credentials), secret_(kRunSecretBytes) {
  env.random.fill(secret_);
}

Bytes PasswordVerifier::fingerprint(std::string_view user, const auth::Secret& password) const {
  const Bytes typed = auth::hmac(auth::Hash::kSha256, secret_, as_bytes(password.reveal()));
  Bytes both = password_fingerprint(credentials_, user);
  both.insert(both.end(), typed.begin(), typed.end());
  return auth::hmac(auth::Hash::kSha256, secret_, both);
}

bool PasswordVerifier::is_cached(const Bytes& fingerprint) {
  const auto known = cache_.find(fingerprint);
  return known != cache_.end() && env_.executor.now() < known->second;
}

void PasswordVerifier::cache(Bytes fingerprint) {
  const MonoTime now = env_.executor.now();
  if (cache_.size() >= kCacheEntriesMax) std::erase_if(cache_, [&](const auto& one) { return one.second <= now; });
  if (cache_.size() >= kCacheEntriesMax) cache_.erase(cache_.begin());  // any entry will do; it is verified again
  cache_[std::move(fingerprint)] = now + kCacheTtl;
}

// Returns the delay for the response.
Duration PasswordVerifier::record_failure(const std::string& key) {
  const MonoTime now = env_.executor.now();
  if (failures_.size() >= kFailuresMax) {
    std::erase_if(failures_, [&](const auto& one) { return now - one.second.last > kFailureExpiry; });
  }
  if (failures_.size() >= kFailuresMax) {
    failures_.erase(std::ranges::min_element(failures_, {}, [](const auto& one) { return one.second.last; }));
  }
  Failures& failures = failures_[key];
  if (now - failures.last > kFailureExpiry) failures.count = 0;
  failures.last = now;
  return Backoff{kDelayMin, kDelayMax}.after(++failures.count);
}

Task<Result<auth::Principal>> PasswordVerifier::verify(const std::string* user, const auth::Secret* password,
                                                       const std::string* host, runtime::StopToken gone) {
  if (user->find('\0') != std::string::npos) co_return invalid_credentials();
  if (const std::optional<auth::TokenLogin> token = credentials_.token(*user)) {
    const bool is_correct = auth::constant_time_equal(as_bytes(token->password.reveal()), as_bytes(password->reveal()));
    if (!is_correct || token->expires_at <= env_.clock.wall_ms()) co_return invalid_credentials();
    auth::Principal owner = token->owner;
    owner.by_token = true;
    co_return owner;
  }
  const std::unique_ptr<auth::Exchange> exchange = auth::begin_exchange("PLAIN", credentials_, nullptr, "");
  const auth::Secret message(fmt::format("{0}{1}{0}{2}", '\0', *user, password->reveal()));
  Result<auth::ExchangeStep> step = exchange->step(as_bytes(message.reveal()));
  if (step && step->wait == auth::ExchangeStep::Wait::kWork) {
    WEIR_CO_TRY(const auto permit, co_await hash_permits_.acquire(&env_.executor, *host + ' ' + *user, std::move(gone)));
    // Of many requests that arrive together, only the first is hashed.
    if (is_cached(fingerprint(*user, *password))) co_return auth::Principal{.name = *user};
    (void)co_await env_.offload.run(env_.executor, [&exchange] {
      exchange->work();
      return true;
    });
    step = exchange->resume();
  }
  if (!step || !step->principal) co_return invalid_credentials();
  co_return *step->principal;
}

Task<Result<auth::Principal>> PasswordVerifier::check(std::string user, auth::Secret password, std::string host,
                                                      runtime::StopToken gone) {
  const Bytes fingerprint = this->fingerprint(user, password);
  if (is_cached(fingerprint)) co_return auth::Principal{.name = user};
  const auto waiting = waiting_.find(host);
  if (waiting != waiting_.end() && waiting->second >= kWaitingMax)
    co_return fail(ErrorCode::kUnavailable, "too many failed login attempts; try again in a few seconds");
  Result<auth::Principal> who = co_await verify(&user, &password, &host, std::move(gone));
  if (!who && who.error().code() == ErrorCode::kCancelled) co_return who;
  if (who) {
    if (!who->by_token) cache(fingerprint);
    co_return who;
  }
  const Duration host_pause = record_failure("host " + host);
  const Duration pause = std::max(host_pause, record_failure("user " + user));
  ++waiting_[host];
  (void)co_await runtime::sleep_until(env_.executor, env_.executor.now() + pause, stop_.token());
  if (--waiting_[host] == 0) waiting_.erase(host);
  co_return who;
}

}  // namespace weir::console
