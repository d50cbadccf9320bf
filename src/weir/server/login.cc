#include "weir/server/login.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/auth/invitation.h"
#include "weir/base/text.h"
#include "weir/metadata/topic_config.h"
#include "weir/protocol/api_keys.h"
#include "weir/runtime/offload.h"
#include "weir/runtime/wait_queue.h"
#include "weir/server/context.h"

namespace weir::server {

bool Login::allows(const RequestInfo& request, MonoTime now) {
  const auto key = static_cast<protocol::ApiKey>(request.api_key);
  if (phase_ == Phase::kAuthenticated)
    return !has_expired(now) || (key == protocol::ApiKey::kSaslHandshake && may_reauthenticate(now));
  switch (key) {
    case protocol::ApiKey::kApiVersions:
      if (phase_ != Phase::kStart) return false;
      // After an unsupported version the client retries with a supported one.
      if (!request.is_version_unknown) phase_ = Phase::kVersionsSent;
      return true;
    case protocol::ApiKey::kSaslHandshake: return phase_ != Phase::kExchange && phase_ != Phase::kFailed;
    case protocol::ApiKey::kSaslAuthenticate: return phase_ == Phase::kExchange;
    default: return false;
  }
}

size_t Login::frame_bytes_max() const {
  return phase_ == Phase::kExchange && mechanism_ == auth::kOauthBearer ? kTokenBytesMax : kFrameBytesMax;
}

Result<void> Login::select_mechanism(std::string_view mechanism, bool is_raw, runtime::Environment environment) {
  const MonoTime now = environment.executor.now();
  const bool is_reauth = phase_ == Phase::kAuthenticated;
  if (is_reauth && !may_reauthenticate(now)) return fail(ErrorCode::kIllegalSaslState);
  if (is_reauth) last_reauth_ = now;
  const bool is_enabled = std::ranges::find(listener_.mechanisms, mechanism) != listener_.mechanisms.end();
  Bytes nonce(auth::kNonceBytes);
  environment.random.fill(nonce);
  if (is_enabled) exchange_ = auth::begin_exchange(mechanism, credentials_, listener_.bearer, base64_encode(nonce));
  if (mechanism == auth::kJoinMechanism && listener_.invitations != nullptr) exchange_ = listener_.invitations->begin();
  if (exchange_ == nullptr) {
    phase_ = Phase::kFailed;
    return fail(ErrorCode::kUnsupportedSaslMechanism);
  }
  // As in Kafka, changing the mechanism succeeds here, but the next request closes the connection.
  phase_ = is_reauth && mechanism != mechanism_ ? Phase::kFailed : Phase::kExchange;
  mechanism_ = mechanism;
  is_raw_ = is_raw;
  return {};
}

Task<Result<auth::ExchangeStep>> Login::step(const Bytes& message, runtime::Environment environment, runtime::StopToken stop) {
  using Wait = auth::ExchangeStep::Wait;
  WEIR_CO_TRY(auth::ExchangeStep next, exchange_->step(message));
  // A client that disconnected to avoid its delay waits here.
  const MonoTime allowed = limits_.failures.next_attempt(address_, exchange_->claimed_user());
  if (allowed > environment.executor.now()) (void)co_await runtime::sleep_until(environment.executor, allowed, stop);
  if (next.wait == Wait::kNothing) co_return next;
  if (next.wait == Wait::kKeys) {
    co_await listener_.bearer->refresh_keys();
    co_return exchange_->resume();
  }
  WEIR_CO_CHECK(co_await limits_.hashing.acquire(environment.executor, 1, Deadline::never(), std::move(stop)));
  auth::Exchange& exchange = *exchange_;
  (void)co_await environment.offload.run(environment.executor, [&exchange] {
    exchange.work();
    return true;
  });
  limits_.hashing.release();
  co_return exchange_->resume();
}

// Errors: kSaslAuthenticationFailed.
Result<Login::Reply> Login::complete(auth::ExchangeStep step, const runtime::Environment& environment) {
  const auto reject = [](std::string why) { return fail(ErrorCode::kSaslAuthenticationFailed, std::move(why)); };
  const TimestampMs wall = environment.clock.wall_ms();
  if (step.expires_at && *step.expires_at <= wall) return reject("Authentication failed: the token has expired");
  if (!limits_.is_still_valid(step.credential)) return reject("Authentication failed: Invalid username or password");
  if (principal_ && *principal_ != *step.principal) {
    return reject(fmt::format("Cannot change principals during re-authentication from {} to {}", principal_->text(),
                              step.principal->text()));
  }
  Reply reply{.message = std::move(step.reply), .principal = std::move(step.principal)};
  if (const auto most = listener_.session_max.find(mechanism_); most != listener_.session_max.end())
    reply.lifetime = most->second;
  token_expires_.reset();
  if (step.expires_at) {
    constexpr std::chrono::milliseconds kLifetimeMax = std::chrono::years(100);  // fits a Duration
    const Duration left = std::min(std::chrono::milliseconds(*step.expires_at - wall), kLifetimeMax);
    token_expires_ = environment.executor.now() + left;
    reply.lifetime = reply.lifetime == 0ms ? left : std::min(reply.lifetime, left);
  }
  expires_.reset();
  if (reply.lifetime > 0ms) expires_ = environment.executor.now() + reply.lifetime;
  principal_ = reply.principal;
  credential_ = std::move(step.credential);
  phase_ = Phase::kAuthenticated;
  exchange_.reset();
  return reply;
}

Task<Result<Login::Reply>> Login::authenticate(Bytes message, runtime::Environment environment, Duration failure_delay,
                                               runtime::StopToken stop) {
  if (phase_ != Phase::kExchange)
    co_return fail(ErrorCode::kIllegalSaslState, "SaslAuthenticate request received after successful authentication");
  Result<auth::ExchangeStep> next = co_await step(message, environment, stop);
  if (next && !next->principal) co_return Reply{.message = std::move(next->reply)};
  Result<Reply> reply = next ? complete(std::move(*next), environment) : Result<Reply>(fail(next.error()));
  if (reply) co_return reply;
  phase_ = Phase::kFailed;
  failure_ = reply.error().message();
  const MonoTime now = environment.executor.now();
  const Duration wait = limits_.failures.count(address_, exchange_->claimed_user(), failure_delay, now);
  (void)co_await runtime::sleep_until(environment.executor, now + wait, stop);
  co_return reply;
}

Duration failed_authentication_delay(const Services& services) {
  const metadata::ConfigContext config{*services.metadata.image(), services.static_config, services.options.node_id};
  return std::chrono::milliseconds(metadata::effective_broker_number(config, "connection.failed.authentication.delay.ms"));
}

}  // namespace weir::server
