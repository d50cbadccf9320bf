// The keys of the identity provider whose tokens a listener takes: read at the start and again and again, over http, https or
// from a file, as sasl.oauthbearer.jwks.endpoint.url says.
//
// Owner    node. Shard    the broker's.
// Bounds   those of oauth::Provider, kAnswerTimeMax; a token with an unknown key makes us ask again, at most every kAskAgainMin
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
  static constexpr Duration kInitialRetryInterval = 2s;  // while it has said none

  IdentityProvider(const runtime::Environment& environment, std::shared_ptr<const auth::BearerRules> rules);

  // Errors: the URL is none; those of the system's list of authorities, for https.
  runtime::Task<Result<void>> open();
  // Reads the keys, and again whenever keys_refresh is over, until `stop`.
  runtime::Task<void> watch(runtime::StopToken stop);

  Result<auth::Bearer> check(std::string_view token) const override;
  runtime::Task<void> refresh_keys() override;

 private:
  Duration pause() const { return keys_.empty() ? kInitialRetryInterval : kRefetchIntervalMin; }
  bool may_fetch(MonoTime now) const { return !last_fetch_ || now - *last_fetch_ >= pause(); }
  runtime::Task<void> fetch_keys();

  runtime::Environment environment_;
  mutable RefusalLog rejections_;
  std::shared_ptr<const auth::BearerRules> rules_;
  oauth::Provider provider_;
  std::vector<security::SigningKey> keys_;
  std::string last_error_;  // why there are no new ones, told once
  std::optional<MonoTime> last_fetch_;
  bool is_fetching_ = false;
  runtime::WaitQueue fetched_;
};

}  // namespace weir::server
