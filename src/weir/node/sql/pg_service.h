// The PostgreSQL listener of a process. It authenticates clients and passes their sessions to the SQL engine.
//
// Owner: Node, or `weir sql run`. Call open(), serve() and stop() in that order.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "weir/node/auth/service_security.h"
#include "weir/node/component.h"
#include "weir/node/options.h"
#include "weir/pgwire/server.h"
#include "weir/runtime/task_group.h"

namespace weir::node {

class PgService final : public Component, public pgwire::ServerContext {
 public:
  // Without `options` it does not listen. Without `security` it checks only the access token. With authentication, the owner of
  // the process gets a Unix socket in `owner_dir`. The arguments outlive the service.
  PgService(runtime::Environment environment, std::optional<HttpOptions> options, pgwire::SessionRunner& backend,
            const AccessTokenFile& token_file, const ServiceSecurity* security = nullptr, std::string owner_dir = {},
            int64_t sessions_per_user_max = pgwire::Server::kConnectionsMax);

  Task<Result<void>> open() override;
  Task<Result<void>> serve() override;
  Task<Result<void>> stop() override;
  // The listening address. Valid after open().
  std::optional<runtime::Endpoint> endpoint() const;

  const auth::AccessControl* access_control() const override;
  const auth::AccessToken* access_token() const override { return token_file_.token(); }
  bool can_encrypt() const override;
  std::unique_ptr<runtime::Stream> encrypt(std::unique_ptr<runtime::Stream> plain) override;
  pgwire::SessionRunner& session_runner() override { return backend_; }

 private:
  static Task<void> run(PgService* self) { co_await self->server_.serve(); }
  // If the socket cannot be opened, the owner authenticates like any other user.
  Task<void> listen_for_owner();
  Task<void> remove_owner_sockets();

  runtime::Environment environment_;
  std::optional<HttpOptions> options_;
  pgwire::SessionRunner& backend_;
  const AccessTokenFile& token_file_;
  const ServiceSecurity* security_;
  const std::string owner_dir_;
  pgwire::Server server_;
  bool is_open_ = false;
  runtime::TaskGroup serving_;
};

}  // namespace weir::node
