// Provides the access token of a process without users: the configured one, or one that it generates once and keeps in a file.
//
// Owner: Node, or `weir sql run`. It opens before the HTTP and PostgreSQL listeners.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/auth/access_token.h"
#include "weir/node/component.h"
#include "weir/node/options.h"
#include "weir/runtime/environment.h"

namespace weir::node {

class AccessTokenFile final : public Component {
 public:
  // Without `options`, no token is required. The file is stored in `dir`.
  AccessTokenFile(runtime::Environment environment, std::optional<AccessTokenOptions> options, std::string dir);

  // If a new token cannot be stored, a warning is logged and the token lasts until the next start.
  Task<Result<void>> open() override;
  Task<Result<void>> stop() override { co_return Result<void>(); }

  // Null if none is required. Valid after open().
  const auth::AccessToken* token() const { return token_ ? &*token_ : nullptr; }
  // The line for the log, with the link that logs in to the console at `url`, which may be empty. It does not reveal a configured
  // token. Requires token().
  std::string announcement(std::string_view url) const;

 private:
  Task<auth::Secret> read_or_generate();

  runtime::Environment environment_;
  const std::optional<AccessTokenOptions> options_;
  const std::string dir_;
  std::optional<auth::AccessToken> token_;
};

// The URL at which a browser reaches the console of a listener on `port`. `host` replaces a wildcard address.
std::string console_link_of(const HttpOptions& http, uint16_t port, const std::string& host);

}  // namespace weir::node
