// Single sign-on with OpenID Connect: sends the requests of oauth/oidc.h and validates the ID token.
//
// Owner: Web. `credentials` must outlive it.
//
// Shard: runs on the HTTP server's shard.
//
// Invariants:
// - Each login reads the discovery document and the signing keys, so a rotated or withdrawn key takes effect immediately.
// - No token is stored, logged or sent to the browser.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "weir/auth/credentials.h"
#include "weir/console/login/single_sign_on.h"
#include "weir/http/proxy_options.h"
#include "weir/oauth/oidc.h"
#include "weir/oauth/provider.h"
#include "weir/server/refusal_log.h"

namespace weir::node {

class OidcClient final : public console::SingleSignOn {
 public:
  static constexpr Duration kRequestTimeout = 5s;
  // Logins that wait for the provider. Each occupies one of the node's HTTP connections.
  static constexpr size_t kPendingMax = 128;
  static constexpr size_t kPendingPerAddressMax = 32;

  OidcClient(const runtime::Environment& env, oauth::OidcSettings settings, std::optional<http::PublicUrl> public_url,
             const auth::Credentials& credentials);

  // Fails if the trusted CAs cannot be loaded. Does not contact the provider.
  runtime::Task<Result<void>> open();

  runtime::Task<Result<Redirect>> start(Browser browser) override;
  runtime::Task<Result<User>> finish(Browser browser, std::string handle, std::string query) override;

 private:
  // Runs `step` within the limits on pending logins, and logs its failure.
  template <typename T>
  runtime::Task<Result<T>> run_limited(std::string address, runtime::Task<Result<T>> step);
  runtime::Task<Result<Redirect>> redirect(std::string console_url);
  runtime::Task<Result<User>> authenticate(std::string console_url, std::string handle, std::string query);
  runtime::Task<Result<User>> user_of(oauth::OidcMetadata metadata, oauth::LoginAttempt attempt, oauth::Token token);

  std::string console_url_of(const Browser& browser) const;
  Result<oauth::LoginAttempt> attempt_of(std::string_view handle, std::string_view console_url) const;

  runtime::Task<Result<oauth::OidcMetadata>> discover();
  runtime::Task<Result<std::string>> get(std::string url, auth::Secret access_token = {});
  runtime::Task<Result<http::Response>> send(std::string url, http::Request request);
  runtime::Task<Result<std::shared_ptr<oauth::Provider>>> endpoint_at(std::string url);

  runtime::Environment env_;
  const oauth::OidcSettings settings_;
  const std::optional<http::PublicUrl> public_url_;
  const auth::Credentials& credentials_;
  std::map<std::string, std::shared_ptr<oauth::Provider>> endpoints_;  // by URL; kept because loading CAs is expensive
  std::multiset<std::string> pending_;                                 // client addresses
  server::RefusalLog failures_;
};

}  // namespace weir::node
