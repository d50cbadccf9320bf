// A login with a password as PostgreSQL's clients make it, without I/O: SASL with SCRAM-SHA-256, over TLS also bound to the
// channel.
//
//   client                          server
//                               <-  mechanisms()
//   mechanism, first message    ->
//                               <-  Continue
//   last message                ->
//                               <-  Final
//
// Owner    Session. Holds    a user that does not exist is answered as one with another password, step by step
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/auth/credential_ref.h"
#include "weir/auth/credentials.h"
#include "weir/auth/scram.h"

namespace weir::pgwire {

class Login {
 public:
  // `channel`: Stream::channel_binding(), empty without TLS. `nonce` is random base64. `credentials` outlives it.
  Login(const auth::Credentials& credentials, std::string user, ByteView channel, std::string nonce);

  // What the client may choose from, the best first.
  std::vector<std::string_view> mechanisms() const;
  struct Step {
    std::string reply;
    bool is_complete = false;  // he is who he says
  };
  // Errors: kSaslAuthenticationFailed: wrong user or password; kInvalidRequest: this is no login, with why.
  Result<Step> take(ByteView message);
  // With what he is in, once that is over.
  const auth::CredentialRef& proof() const { return proof_; }

 private:
  Result<Step> begin(ByteView message);

  const auth::Credentials& credentials_;
  const std::string user_;  // of the startup message: clients leave it out of SCRAM's
  const Bytes channel_;
  std::string nonce_;
  std::optional<auth::ScramServer> scram_;
  auth::CredentialRef proof_;
};

}  // namespace weir::pgwire
