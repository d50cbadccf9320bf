// The SASL state machine of one connection, and the requests allowed before authentication. KIP-43, 152, 368.
//
//   ApiVersions (once) -> SaslHandshake -> SaslAuthenticate ... -> any request
//
// After SaslHandshake version 0 the exchange continues in frames without a header. If the session expires
// (connections.max.reauth.ms, or a token's expiry), the client must re-authenticate with a new SaslHandshake, using the same
// mechanism and user.
//
// Owner: Session.
//
// Shard: runs on the connection's shard.
//
// Invariants:
// - After a failure, no further authentication attempt is allowed.
// - The principal does not change for the lifetime of the connection.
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

// The cluster's credentials, plus the listener's static users for PLAIN.
class ListenerCredentials : public auth::Credentials {
 public:
  ListenerCredentials(const auth::Credentials& cluster, const auth::PlainUsers& static_users)
      : cluster_(cluster), static_users_(static_users) {}

  std::optional<auth::ScramKeys> scram_keys(auth::Hash hash, std::string_view user) const override {
    return cluster_.scram_keys(hash, user);
  }
  std::optional<auth::Secret> plain_password(std::string_view user) const override {
    const auto found = static_users_.find(user);
    return found == static_users_.end() ? cluster_.plain_password(user) : std::optional(found->second);
  }
  std::optional<Uuid> user_id(std::string_view user) const override {
    return static_users_.contains(user) ? std::optional(kZeroUuid) : cluster_.user_id(user);
  }
  Bytes server_secret() const override { return cluster_.server_secret(); }
  auth::ScramParameters mock_parameters(auth::Hash hash, std::string_view start_name) const override {
    return cluster_.mock_parameters(hash, start_name);
  }
  std::optional<auth::TokenLogin> token(std::string_view id) const override { return cluster_.token(id); }

 protected:
  const auth::Credentials& cluster_;
  const auth::PlainUsers& static_users_;
};

class Login {
 public:
  static constexpr Duration kTimeout = 30s;            // from connecting to the end of the exchange
  static constexpr size_t kFrameBytesMax = 16 * 1024;  // maximum frame size before authentication
  static constexpr size_t kTokenBytesMax = 64 * 1024;  // the same limit for OAUTHBEARER, whose tokens are larger
  static constexpr Duration kReauthIntervalMin = 1s;   // minimum time between re-authentications
  static constexpr Duration kTokenGrace = 5s;          // for the requests that are in progress when a token expires

  // The arguments must outlive this object. `address` is the client's address.
  Login(const ListenerOptions& listener, const auth::Credentials& credentials, LoginLimits& limits, std::string_view address)
      : listener_(listener), credentials_(credentials, listener.plain_users), limits_(limits), address_(address) {}

  // False if the request is not allowed in the current state. The connection is then closed without a response, as in Kafka.
  bool allows(const RequestInfo& request, MonoTime now);
  // Whether the client has authenticated. Remains true during re-authentication.
  bool is_authenticated() const { return principal_.has_value(); }
  bool has_failed() const { return phase_ == Phase::kFailed; }
  // Why authenticate() failed, for the log; empty if it has not.
  const std::string& failure() const { return failure_; }
  bool is_in_progress() const { return phase_ == Phase::kExchange; }
  // Whether the next frame is a raw SASL message without a request header.
  bool expects_raw_token() const { return phase_ == Phase::kExchange && is_raw_; }
  size_t frame_bytes_max() const;
  // True once the token has been expired for kTokenGrace. A request that arrived earlier, such as a long Fetch, gets no response.
  bool has_outlived_token(MonoTime now) const {
    return phase_ == Phase::kAuthenticated && token_expires_ && now >= *token_expires_ + kTokenGrace;
  }
  // False if the credential used to authenticate is no longer in `credentials`.
  bool is_still_valid(const auth::Credentials& credentials) const { return credential_.is_still_valid(credentials); }

  // Errors: kUnsupportedSaslMechanism; kIllegalSaslState if the client is authenticated and may not re-authenticate yet.
  Result<void> select_mechanism(std::string_view mechanism, bool is_raw, runtime::Environment environment);

  struct Reply {
    Bytes message;
    std::optional<auth::Principal> principal = {};  // set when the exchange is complete
    Duration lifetime{0};                           // time until re-authentication is required; 0 means unlimited
  };
  // Processes one SASL message. `failure_delay` is the delay after a first failure. Errors: kSaslAuthenticationFailed, after a
  // delay that slows down password guessing; kIllegalSaslState.
  runtime::Task<Result<Reply>> authenticate(Bytes message, runtime::Environment environment, Duration failure_delay,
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
  bool is_raw_ = false;
  std::string mechanism_;
  std::string failure_;
  std::unique_ptr<auth::Exchange> exchange_;
  // The authenticated session.
  std::optional<auth::Principal> principal_;
  auth::CredentialRef credential_;
  std::optional<MonoTime> expires_;
  std::optional<MonoTime> token_expires_;
  std::optional<MonoTime> last_reauth_;
};

// The delay after a first failed authentication.
Duration failed_authentication_delay(const Services& services);

}  // namespace weir::server
