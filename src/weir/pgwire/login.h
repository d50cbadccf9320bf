// The server side of PostgreSQL's SASL exchange, without I/O: SCRAM-SHA-256, with optional channel binding over TLS.
//
//   client                          server
//                               <-  mechanisms()
//   mechanism, first message    ->
//                               <-  Continue
//   last message                ->
//                               <-  Final
//
// Owner: Startup.
//
// Invariants: at every step, an unknown user gets the same response as a user with a wrong password.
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
  // `channel` is Stream::channel_binding(), empty without TLS. `nonce` is random base64. `credentials` must outlive the login.
  Login(const auth::Credentials& credentials, std::string user, ByteView channel, std::string nonce);

  // The mechanisms to offer, strongest first.
  std::vector<std::string_view> mechanisms() const;
  struct Step {
    std::string reply;
    bool is_complete = false;  // the client is authenticated
  };
  // Errors: kSaslAuthenticationFailed for a wrong user or password; kInvalidRequest for a malformed message.
  Result<Step> handle_message(ByteView message);
  // The credential that the client authenticated with. Valid once the exchange is complete.
  const auth::CredentialRef& credential() const { return credential_; }

 private:
  Result<Step> begin(ByteView message);

  const auth::Credentials& credentials_;
  const std::string user_;  // from the startup message; clients omit it from the SCRAM messages
  const Bytes channel_;
  std::string nonce_;
  std::optional<auth::ScramServer> scram_;
  auth::CredentialRef credential_;
};

}  // namespace weir::pgwire
