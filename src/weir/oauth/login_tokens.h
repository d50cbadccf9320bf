// Obtains a client's OAUTHBEARER tokens on demand and caches each for most of its lifetime, so that a connection can
// re-authenticate with a new token before the old one expires.
//
// Shard: runs on the environment's shard. Concurrent callers share one request to the provider.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/auth/token_source.h"
#include "weir/oauth/provider.h"
#include "weir/oauth/token_request.h"
#include "weir/runtime/wait_queue.h"

namespace weir::oauth {

// Settings from Kafka's client options (options.h).
struct TokenSettings {
  std::string url;  // the token endpoint or a token file; empty: an unsigned token is built from `claims`
  ClientCredentials client;
  std::string assertion_file;  // used instead of the client secret
  std::string claims;
  Duration claims_lifetime = std::chrono::hours(1);
  http::OutboundProxy proxy;
  tls::Settings trust;             // verifies the provider's certificate
  Duration request_timeout = 10s;  // timeout of a single request
  Duration pause = 100ms;          // backoff after a failure; doubles each time
  Duration retry_timeout = 10s;    // total time allowed for retries
};

class LoginTokens final : public auth::TokenSource {
 public:
  static constexpr Duration kRenewalMax = 1s;  // how long a login waits for renewal while the old token is valid
  static constexpr int kDisconnectsMax = 3;    // connections closed without a response before giving up

  explicit LoginTokens(std::shared_ptr<const TokenSettings> settings) : settings_(std::move(settings)) {}

  std::shared_ptr<auth::TokenSource> bind(const runtime::Environment& environment) const override;
  runtime::Task<Result<auth::Secret>> next(Deadline deadline, runtime::StopToken stop) override;

 private:
  struct RefreshGuard;

  bool is_fresh() const;
  bool is_unexpired() const;
  bool provider_is_file() const { return provider_ != nullptr && provider_->is_file(); }
  Error token_error(const Error& why) const;
  runtime::Task<Result<Token>> request_with_retries(Deadline deadline, runtime::StopToken stop);
  runtime::Task<Result<Token>> request_once(Deadline deadline);
  runtime::Task<Result<Token>> read_token(Deadline deadline);

  std::shared_ptr<const TokenSettings> settings_;
  std::optional<runtime::Environment> environment_;
  std::unique_ptr<Provider> provider_;  // created on first use
  Token token_;                         // the most recent token
  TimestampMs renew_at_ = 0;            // when to renew token_
  bool is_refreshing_ = false;
  std::optional<Error> failure_;  // error from the last request
  runtime::WaitQueue refreshed_;
};

}  // namespace weir::oauth
