// The tokens of an identity provider, by which OAUTHBEARER lets somebody in. RFC 7628, KIP-255, KIP-768.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/runtime/task.h"

namespace weir::auth {

inline constexpr std::string_view kOauthBearer = "OAUTHBEARER";

struct Bearer {
  std::string user;
  TimestampMs until;  // the token ends
};

// What a configuration says about them. The names are those of Kafka's options, sasl.oauthbearer...
struct BearerRules {
  std::string keys_url;                           // jwks.endpoint.url: https, http or file
  Duration keys_refresh = std::chrono::hours(1);  // jwks.endpoint.refresh.ms
  std::vector<std::string> audiences;             // expected.audience: a token must be for one of them; none: for anybody
  std::string issuer;                             // expected.issuer; empty: whoever has a key
  std::string user_claim = "sub";
  std::string scope_claim = "scope";
  Duration clock_skew = 30s;
  // Tokens that nobody signed are taken: whoever reaches the listener is who he wants to be.
  bool accepts_unsecured = false;
  // Options of sasl.jaas.config that begin with "ssl.": who may have signed the provider's certificate; none: those whom this
  // machine trusts.
  std::map<std::string, std::string, std::less<>> trust = {};
};

// Whose tokens a listener takes.
//
// Owner    the node. Shard    the broker's.
class BearerTokenValidator {
 public:
  virtual ~BearerTokenValidator() = default;
  // Errors: kSaslAuthenticationFailed, with a sentence for the log; kNotFound: it is signed with a key that we have not seen.
  virtual Result<Bearer> check(std::string_view token) const = 0;
  // Asks for the provider's keys again, unless that was done a moment ago.
  virtual runtime::Task<void> refresh_keys() = 0;
};

}  // namespace weir::auth
