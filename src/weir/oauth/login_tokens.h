// The tokens by which a client logs in, asked for when a login needs one and kept until most of their time is over: so a
// connection that must log in again has a new one before the old one ends.
//
// Shard    that of the environment. Callers that come while the provider is asked share its answer.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/auth/token_source.h"
#include "weir/oauth/provider.h"
#include "weir/oauth/token_request.h"
#include "weir/runtime/wait_queue.h"

namespace weir::oauth {

// By Kafka's options of clients (options.h reads them).
struct TokenSettings {
  std::string url;  // of the token endpoint, or of a file with a token; empty: we make one that nobody signs, of `claims`
  ClientCredentials client;
  std::string assertion_file;  // in the place of the applicant's secret
  std::string claims;
  Duration claims_lifetime = std::chrono::hours(1);
  tls::Settings trust;             // in the provider's certificate
  Duration request_timeout = 10s;  // of one question
  Duration pause = 100ms;          // after one that failed; twice as long after each
  Duration retry_timeout = 10s;    // from the first question to the last
};

class LoginTokens final : public auth::TokenSource {
 public:
  static constexpr Duration kRenewalMax = 1s;  // for which a login waits that could have the old token
  static constexpr int kClosedMax = 3;         // questions that end without an answer, before it is given up

  explicit LoginTokens(std::shared_ptr<const TokenSettings> settings) : settings_(std::move(settings)) {}

  std::shared_ptr<auth::TokenSource> on(const runtime::Environment& environment) const override;
  runtime::Task<Result<auth::Secret>> next(Deadline deadline, runtime::StopToken stop) override;

 private:
  struct RefreshGuard;

  bool is_fresh() const;
  bool is_unexpired() const;
  bool provider_is_file() const { return provider_ != nullptr && provider_->is_file(); }
  Error no_token(const Error& why) const;
  runtime::Task<Result<Token>> request_with_retries(Deadline deadline, runtime::StopToken stop);
  runtime::Task<Result<Token>> request_once(Deadline deadline);
  runtime::Task<Result<Token>> read_token(Deadline deadline);

  std::shared_ptr<const TokenSettings> settings_;
  std::optional<runtime::Environment> environment_;
  std::unique_ptr<Provider> provider_;  // once it was asked
  Token token_;                         // the last one
  TimestampMs renew_at_ = 0;            // it
  bool is_refreshing_ = false;
  std::optional<Error> failure_;  // of the last question
  runtime::WaitQueue refreshed_;
};

}  // namespace weir::oauth
