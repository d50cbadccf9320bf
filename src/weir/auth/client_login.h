// The client side of a SASL exchange, without I/O: it takes the server's messages and returns the responses.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "weir/auth/principal.h"
#include "weir/auth/scram.h"
#include "weir/auth/token_source.h"

namespace weir::auth {

// A client's SASL credentials.
struct Identity {
  std::string mechanism;  // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER
  std::string user;
  Secret password;                                // holds the token for OAUTHBEARER
  bool by_token = false;                          // user and password are a delegation token's ID and HMAC
  std::shared_ptr<TokenSource> tokens = nullptr;  // for OAUTHBEARER: provides the token of each login
  std::string extensions = {};                    // for OAUTHBEARER: a sequence of "NAME=VALUE^A"
};

// Returns a copy whose token source uses `environment`, for clients on that shard. An identity without a token source, or null,
// is returned unchanged.
std::shared_ptr<const Identity> bind_identity(const runtime::Environment& environment, std::shared_ptr<const Identity> identity);

class ClientLogin {
 public:
  // `nonce` is random base64.
  ClientLogin(const Identity& identity, std::string nonce);

  // Returns the next message, or nullopt when the exchange is complete. The first call takes an empty message. One step takes
  // milliseconds: call it through Offload. Errors: kSaslAuthenticationFailed.
  Result<std::optional<Bytes>> respond(ByteView from_server);

 private:
  Result<std::optional<Bytes>> respond_single_step(int step, ByteView from_server) const;

  const Identity& identity_;
  std::optional<ScramClient> scram_;
  int step_ = 0;
};

}  // namespace weir::auth
