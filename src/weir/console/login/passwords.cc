#include "weir/console/login/passwords.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/auth/exchange.h"
#include "weir/console/login/ticket.h"

namespace weir::console {

using runtime::Task;

namespace {

constexpr size_t kRunSecretBytes = 32;
constexpr int kDoublingsMax = 6;

std::unexpected<Error> wrong_login() { return fail(ErrorCode::kSaslAuthenticationFailed, "the user or the password is wrong"); }

}  // namespace

Passwords::Passwords(runtime::Environment& env, const auth::Credentials& credentials)
    : env_(env), credentials_(credentials), secret_(kRunSecretBytes) {
  env.random.fill(secret_);
}

Bytes Passwords::mark(std::string_view user, const auth::Secret& password) const {
  const Bytes typed = auth::hmac(auth::Hash::kSha256, secret_, as_bytes(password.reveal()));
  Bytes both = mark_of_password(credentials_, user);
  both.insert(both.end(), typed.begin(), typed.end());
  return auth::hmac(auth::Hash::kSha256, secret_, both);
}

bool Passwords::is_known(const Bytes& mark) {
  const auto known = known_.find(mark);
  return known != known_.end() && env_.executor.now() < known->second;
}

void Passwords::remember(Bytes mark) {
  const MonoTime now = env_.executor.now();
  if (known_.size() >= kKnownMax) std::erase_if(known_, [&](const auto& one) { return one.second <= now; });
  if (known_.size() >= kKnownMax) known_.erase(known_.begin());  // any of them: it is worked on again
  known_[std::move(mark)] = now + kKnownFor;
}

// How long the answer must wait.
Duration Passwords::note_failure(const std::string& whose) {
  const MonoTime now = env_.executor.now();
  if (failures_.size() >= kFailuresMax) {
    std::erase_if(failures_, [&](const auto& one) { return now - one.second.last > kForgivenAfter; });
  }
  if (failures_.size() >= kFailuresMax) {
    failures_.erase(std::ranges::min_element(failures_, {}, [](const auto& one) { return one.second.last; }));
  }
  Failures& failures = failures_[whose];
  if (now - failures.last > kForgivenAfter) failures.count = 0;
  failures.last = now;
  const int doublings = std::min(failures.count++, kDoublingsMax);
  return std::min<Duration>(kPauseMin * (1 << doublings), kPauseMax);
}

Task<Result<auth::Principal>> Passwords::work(const std::string* user, const auth::Secret* password) {
  if (user->find('\0') != std::string::npos) co_return wrong_login();
  if (const std::optional<auth::TokenLogin> token = credentials_.token(*user)) {
    const bool is_right = auth::constant_time_equal(as_bytes(token->password.reveal()), as_bytes(password->reveal()));
    if (!is_right || token->until <= env_.clock.wall_ms()) co_return wrong_login();
    auth::Principal owner = token->owner;
    owner.by_token = true;
    co_return owner;
  }
  const std::unique_ptr<auth::Exchange> exchange = auth::begin_exchange("PLAIN", credentials_, nullptr, "");
  const auth::Secret message(fmt::format("{0}{1}{0}{2}", '\0', *user, password->reveal()));
  Result<auth::ExchangeStep> step = exchange->step(as_bytes(message.reveal()));
  if (step && step->awaits == auth::ExchangeStep::Awaits::kWork) {
    WEIR_CO_CHECK(co_await working_.acquire(env_.executor));
    const runtime::HeldPermit held(working_);
    (void)co_await env_.offload.run(env_.executor, [&exchange] {
      exchange->work();
      return true;
    });
    step = exchange->resume();
  }
  if (!step || !step->who) co_return wrong_login();
  co_return *step->who;
}

Task<Result<auth::Principal>> Passwords::check(std::string user, auth::Secret password, std::string host) {
  const Bytes mark = this->mark(user, password);
  if (is_known(mark)) co_return auth::Principal{.name = user};
  const auto waiting = waiting_.find(host);
  if (waiting != waiting_.end() && waiting->second >= kWaitingMax)
    co_return fail(ErrorCode::kUnavailable, "too many logins failed just now; try again in a few seconds");
  Result<auth::Principal> who = co_await work(&user, &password);
  if (who) {
    if (!who->by_token) remember(mark);
    co_return who;
  }
  const Duration pause = std::max(note_failure("host " + host), note_failure("user " + user));
  ++waiting_[host];
  (void)co_await runtime::sleep_until(env_.executor, env_.executor.now() + pause, stop_.token());
  if (--waiting_[host] == 0) waiting_.erase(host);
  co_return who;
}

}  // namespace weir::console
