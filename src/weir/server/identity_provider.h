// The signing keys of the identity provider whose OAUTHBEARER tokens a listener accepts. They are loaded at startup and refreshed
// periodically from sasl.oauthbearer.jwks.endpoint.url (http, https or file).
//
// Owner: the node.
//
// Shard: runs on the broker shard.
//
// Bounds: kFetchTimeout and the limits of oauth::Provider. A token with an unknown key triggers a fetch, at most once per
// kRefetchIntervalMin.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/auth/bearer.h"
#include "weir/oauth/provider.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/wait_queue.h"
#include "weir/security/jwt.h"
#include "weir/server/refusal_log.h"

namespace weir::server {

class IdentityProvider final : public auth::BearerTokenValidator {
 public:
  static constexpr Duration kFetchTimeout = 5s;
  static constexpr Duration kRefetchIntervalMin = 10s;
  static constexpr Duration kInitialRetryInterval = 2s;  // applies while no keys are loaded

  IdentityProvider(const runtime::Environment& environment, std::shared_ptr<const auth::BearerRules> rules);

  // Fails if the URL is invalid or, for https, if the trusted CAs cannot be loaded.
  runtime::Task<Result<void>> open();
  // Loads the keys, then refreshes them at the interval BearerRules::keys_refresh until `stop` is requested.
  runtime::Task<void> watch(runtime::StopToken stop);

  Result<auth::Bearer> check(std::string_view token) const override;
  runtime::Task<void> refresh_keys() override;

 private:
  Duration retry_interval() const { return keys_.empty() ? kInitialRetryInterval : kRefetchIntervalMin; }
  bool may_fetch(MonoTime now) const { return !last_fetch_ || now - *last_fetch_ >= retry_interval(); }
  runtime::Task<void> fetch_keys();

  runtime::Environment environment_;
  mutable RefusalLog rejections_;
  std::shared_ptr<const auth::BearerRules> rules_;
  oauth::Provider provider_;
  std::vector<security::SigningKey> keys_;
  std::string last_error_;  // error from the last fetch; logged only when it changes
  std::optional<MonoTime> last_fetch_;
  bool is_fetching_ = false;
  runtime::WaitQueue fetched_;
};

}  // namespace weir::server
