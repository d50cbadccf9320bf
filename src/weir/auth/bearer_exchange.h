// The server side of OAUTHBEARER (RFC 7628). The client sends one message with a token. An invalid token causes an error
// challenge, which the client acknowledges.
//
//   n,a=USER,^Aauth=Bearer TOKEN^A^A  ->
//                                     <-  empty on success, otherwise {"status":"invalid_token"}
//   ^A                                ->
//                                     <-  authentication failure
#pragma once

#include <string>

#include "weir/auth/bearer.h"
#include "weir/auth/exchange.h"

namespace weir::auth {

class BearerExchange final : public Exchange {
 public:
  explicit BearerExchange(const BearerTokenValidator& tokens) : tokens_(tokens) {}

  Result<ExchangeStep> step(ByteView from_client) override;
  Result<ExchangeStep> resume() override;

 private:
  Result<void> read(std::string_view message);
  Result<ExchangeStep> respond(const Result<Bearer>& checked);

  const BearerTokenValidator& tokens_;
  Secret token_;
  std::string authorization_id_;
  std::string error_;  // the error message sent to the client
};

}  // namespace weir::auth
