// One login by SASL on the server's side, without I/O: what the client sends in, what it is answered out.
//
//   step(message) -> a reply, or somebody is in, or something must be awaited first:
//     kWork  call work() where it holds up nobody, then go_on()
//     kKeys  let the listener's BearerTokens look for keys, then go_on()
//
// Owner    the connection's login. Shard    one; work() may run elsewhere while nobody else touches the exchange.
// Holds    a user that does not exist is answered as one with another password, step by step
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

// Those of users with passwords: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512.
std::span<const std::string_view> mechanisms();

struct ExchangeStep {
  enum class Awaits : uint8_t { kNothing, kWork, kKeys };

  Bytes reply = {};
  std::optional<Principal> who = {};      // the login is over
  std::optional<TimestampMs> until = {};  // what he logged in with ends then
  CredentialRef proof = {};
  Awaits awaits = Awaits::kNothing;
};

class Exchange {
 public:
  virtual ~Exchange() = default;
  // Errors: kSaslAuthenticationFailed, with a sentence for the client.
  virtual Result<ExchangeStep> step(ByteView from_client) = 0;
  // Takes milliseconds: for Offload.
  virtual void work() {}
  // Once what the last step awaits is done. Errors: those of step.
  virtual Result<ExchangeStep> resume();
  // Who the client says that it is, as far as it has.
  virtual std::string_view claimed_user() const { return {}; }
};

// `nonce` is random base64. `credentials` and `bearer`, which is null where no such tokens are taken, outlive the exchange. Null
// for a mechanism that is none of ours.
std::unique_ptr<Exchange> begin_exchange(std::string_view mechanism, const Credentials& credentials,
                                         const BearerTokenValidator* bearer, std::string nonce);

}  // namespace weir::auth
