// Validation of the bearer tokens with which OAUTHBEARER clients authenticate (RFC 7628, KIP-255, KIP-768).
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/auth/principal.h"
#include "weir/auth/secret.h"
#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/runtime/task.h"

namespace weir::auth {

inline constexpr std::string_view kOauthBearer = "OAUTHBEARER";

struct Bearer {
  std::string user;
  TimestampMs expires_at;  // expiry of the token
  std::vector<std::string> groups = {};
  std::string claims = {};  // JSON; only for BearerRules::is_for_endpoints

  Principal principal() const { return {.name = user, .groups = groups}; }
};

// Token validation settings. The comments give Kafka's option names after "sasl.oauthbearer.".
struct BearerRules {
  std::string keys_url;                           // jwks.endpoint.url: https, http or file
  Duration keys_refresh = std::chrono::hours(1);  // jwks.endpoint.refresh.ms
  std::vector<std::string> audiences;             // expected.audience: a token must match one; empty: any
  std::string issuer;                             // expected.issuer; empty: any
  std::string user_claim = "sub";
  std::string scope_claim = "scope";
  Duration clock_skew = 30s;
  // Accepts unsigned tokens. Any client that can reach the listener can then claim any identity.
  bool accepts_unsecured = false;
  // The "ssl." options of sasl.jaas.config, which give the CAs trusted for the provider's certificate. Empty: the system's CAs.
  std::map<std::string, std::string, std::less<>> trust = {};
  Secret proxy_url = {};              // weir.outbound.proxy.url
  std::string proxy_exclusions = {};  // weir.outbound.proxy.exclude
  std::string groups_claim = {};      // weir.oauthbearer.groups.claim; empty: none
  // Unlike Kafka's rules, these need no issue time, and allow no clock skew after the expiration.
  bool is_for_endpoints = false;
};

// Validates the bearer tokens of a listener.
//
// Owner: the node.
//
// Shard: runs on the broker shard.
class BearerTokenValidator {
 public:
  virtual ~BearerTokenValidator() = default;
  // Errors: kSaslAuthenticationFailed, with a message for the log; kNotFound if the signing key is unknown.
  virtual Result<Bearer> check(std::string_view token) const = 0;
  // Fetches the provider's keys again, unless they were fetched very recently.
  virtual runtime::Task<void> refresh_keys() = 0;
};

}  // namespace weir::auth
