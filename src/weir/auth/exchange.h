// The server side of a SASL exchange, without I/O: it takes the client's messages and returns the responses.
//
// step() returns a reply, the authenticated principal, or something to wait for:
// - kWork: call work() off the shard, then resume().
// - kKeys: call refresh_keys() on the listener's BearerTokenValidator, then resume().
//
// Owner: the connection's login.
//
// Shard: confined to a single shard. work() may run on another thread while nothing else uses the exchange.
//
// Invariants: at every step, a nonexistent user gets the same kind of response as a user with a wrong password.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "weir/auth/credential_ref.h"
#include "weir/auth/credentials.h"
#include "weir/auth/principal.h"

namespace weir::auth {

class BearerTokenValidator;

// The password mechanisms: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512.
std::span<const std::string_view> mechanisms();

struct ExchangeStep {
  enum class Wait : uint8_t { kNothing, kWork, kKeys };

  Bytes reply = {};
  std::optional<Principal> principal = {};     // set when authentication is complete
  std::optional<TimestampMs> expires_at = {};  // expiry of the credential
  CredentialRef credential = {};
  Wait wait = Wait::kNothing;
};

class Exchange {
 public:
  virtual ~Exchange() = default;
  // Errors: kSaslAuthenticationFailed, with a message for the client.
  virtual Result<ExchangeStep> step(ByteView from_client) = 0;
  // Takes milliseconds: call it through Offload.
  virtual void work() {}
  // Continues after the wait that the last step requested. Returns the same errors as step().
  virtual Result<ExchangeStep> resume();
  // Returns the unverified user name that the client has sent, if any.
  virtual std::string_view claimed_user() const { return {}; }
};

// `nonce` is random base64. `credentials` and `bearer` outlive the exchange; `bearer` is null if OAUTHBEARER is not enabled.
// Returns null for an unsupported mechanism.
std::unique_ptr<Exchange> begin_exchange(std::string_view mechanism, const Credentials& credentials,
                                         const BearerTokenValidator* bearer, std::string nonce);

}  // namespace weir::auth
