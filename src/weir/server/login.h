// The way into a connection whose listener asks who comes: what may be asked before that is known, and the exchange of SASL.
//
//   ApiVersions (once) -> SaslHandshake -> SaslAuthenticate ... -> every request
//
// After a SaslHandshake of version 0 the exchange goes on in frames without a header. Where logins end
// (connections.max.reauth.ms, or with a token), who is in begins again with a SaslHandshake before that, with the same mechanism
// and as the same user. KIP-43, 152, 368.
//
// Owner    Session. Shard    the connection's.
// Holds    - once it has refused somebody, it admits nothing
//          - who is in stays the same as long as the connection lives
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "weir/auth/exchange.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"
#include "weir/server/login_limits.h"
#include "weir/server/options.h"

namespace weir::server {

struct RequestInfo;
struct Services;

// Those of the cluster, and the listener's own for PLAIN.
class ListenerCredentials final : public auth::Credentials {
 public:
  ListenerCredentials(const auth::Credentials& cluster, const auth::PlainUsers& own) : cluster_(cluster), own_(own) {}

  std::optional<auth::ScramKeys> scram_keys(auth::Hash hash, std::string_view user) const override {
    return cluster_.scram_keys(hash, user);
  }
  std::optional<auth::Secret> plain_password(std::string_view user) const override {
    const auto found = own_.find(user);
    return found == own_.end() ? cluster_.plain_password(user) : std::optional(found->second);
  }
  std::optional<Uuid> user_id(std::string_view user) const override {
    return own_.contains(user) ? std::optional(kZeroUuid) : cluster_.user_id(user);
  }
  Bytes server_secret() const override { return cluster_.server_secret(); }
  auth::ScramParameters parameters_near(auth::Hash hash, std::string_view near) const override {
    return cluster_.parameters_near(hash, near);
  }
  std::optional<auth::TokenLogin> token(std::string_view id) const override { return cluster_.token(id); }

 private:
  const auth::Credentials& cluster_;
  const auth::PlainUsers& own_;
};

class Login {
 public:
  static constexpr Duration kLoginMax = 30s;           // from the connection to the end of the exchange
  static constexpr size_t kFrameBytesMax = 16 * 1024;  // before it: names and passwords are short
  static constexpr size_t kTokenBytesMax = 64 * 1024;  // of OAUTHBEARER, whose tokens are not
  static constexpr Duration kReauthIntervalMin = 1s;   // between two logins of who is in

  // What is given outlives the login. `address` is the client's.
  Login(const ListenerOptions& listener, const auth::Credentials& credentials, LoginLimits& limits, std::string_view address)
      : listener_(listener), credentials_(credentials, listener.plain_users), limits_(limits), address_(address) {}

  // False for a request that may not come now: it ends the connection, without an answer, as in Kafka.
  bool allows(const RequestInfo& request, MonoTime now);
  // Somebody is in; he may be about to log in again.
  bool is_authenticated() const { return principal_.has_value(); }
  bool has_failed() const { return phase_ == Phase::kFailed; }
  bool is_in_progress() const { return phase_ == Phase::kExchange; }
  // The next frame is a message of the exchange and nothing else.
  bool awaits_bare_message() const { return phase_ == Phase::kExchange && is_bare_; }
  size_t frame_bytes_max() const;
  // False when what he logged in with is not among them.
  bool is_still_valid(const auth::Credentials& credentials) const { return proof_.is_still_valid(credentials); }

  // Errors: kUnsupportedSaslMechanism; kIllegalSaslState, when the exchange is under way, or over and it is not time to begin
  // again.
  Result<void> select_mechanism(std::string_view mechanism, bool is_bare, runtime::Environment environment);

  struct Reply {
    Bytes message;
    std::optional<auth::Principal> who = {};  // the login is over
    Duration lifetime{0};                     // until he must have logged in again; 0: for ever
  };
  // Errors: kSaslAuthenticationFailed, after a while that makes guessing slow; kIllegalSaslState. Either ends the connection.
  // `pause` is that of the first failure.
  runtime::Task<Result<Reply>> authenticate(Bytes message, runtime::Environment environment, Duration pause,
                                            runtime::StopToken stop);

 private:
  enum class Phase : uint8_t { kStart, kVersionsSent, kExchange, kAuthenticated, kFailed };

  bool has_expired(MonoTime now) const { return expires_ && now >= *expires_; }
  bool may_reauthenticate(MonoTime now) const { return expires_ && (!last_reauth_ || now - *last_reauth_ >= kReauthIntervalMin); }
  runtime::Task<Result<auth::ExchangeStep>> step(const Bytes& message, runtime::Environment environment, runtime::StopToken stop);
  Result<Reply> complete(auth::ExchangeStep step, const runtime::Environment& environment);

  const ListenerOptions& listener_;
  const ListenerCredentials credentials_;
  LoginLimits& limits_;
  const std::string_view address_;
  Phase phase_ = Phase::kStart;
  bool is_bare_ = false;
  std::string mechanism_;
  std::unique_ptr<auth::Exchange> exchange_;
  // Of who is in:
  std::optional<auth::Principal> principal_;
  auth::CredentialRef proof_;
  std::optional<MonoTime> expires_;
  std::optional<MonoTime> last_reauth_;
};

// For which the first login that fails is kept waiting.
Duration login_pause(const Services& services);

}  // namespace weir::server
