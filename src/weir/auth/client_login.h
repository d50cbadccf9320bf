// A login by SASL on the client's side, without I/O: what the server sent in, what it is sent out.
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

// Who a client says that it is.
struct Identity {
  std::string mechanism;  // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER
  std::string user;
  Secret password;                                // of OAUTHBEARER the token
  bool by_token = false;                          // user and password are a delegation token's
  std::shared_ptr<TokenSource> tokens = nullptr;  // of OAUTHBEARER: whence each login gets its password
  std::string extensions = {};                    // of OAUTHBEARER: "NAME=VALUE^A", any number of times
};

// The same with tokens that are asked for by way of `environment`, to be used by clients of its shard. What needs none stays as
// it is; null too.
std::shared_ptr<const Identity> bind_identity(const runtime::Environment& environment, std::shared_ptr<const Identity> identity);

class ClientLogin {
 public:
  // `nonce` is random base64.
  ClientLogin(const Identity& identity, std::string nonce);

  // The next message; nothing when the server has said all that it must. The first call is given nothing. Takes milliseconds
  // once: for Offload. Errors: kSaslAuthenticationFailed.
  Result<std::optional<Bytes>> respond(ByteView from_server);

 private:
  Result<std::optional<Bytes>> respond_single_step(int step, ByteView from_server) const;

  const Identity& identity_;
  std::optional<ScramClient> scram_;
  int step_ = 0;
};

}  // namespace weir::auth
