// OAUTHBEARER on the server's side: one message with a token, and where it is of no use an error that the client acknowledges.
// RFC 7628.
//
//   n,a=USER,^Aauth=Bearer TOKEN^A^A  ->
//                                     <-  nothing: in; else {"status":"invalid_token"}
//   ^A                                ->
//                                     <-  refused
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
  std::string error_;  // as the client was told it
};

}  // namespace weir::auth
