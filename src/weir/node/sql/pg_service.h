// The SQL door of a process: PostgreSQL's clients, answered by the engine.
//
// Owner    Node, or `weir sql run`. Order   listen, serve, stop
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
  // Without `where` it stays shut; without `entrance` it asks nobody who he is. Where it asks, the owner of the
  // process has a socket in `owner_dir`. All outlive it.
  PgService(runtime::Environment environment, std::optional<HttpOptions> options, pgwire::SessionRunner& backend,
            const ServiceSecurity* security = nullptr, std::string owner_dir = {});

  Task<Result<void>> open() override;
  Task<Result<void>> serve() override;
  Task<Result<void>> stop() override;
  // Where it listens; once open.
  std::optional<runtime::Endpoint> endpoint() const;

  const auth::AccessControl* access_control() const override;
  bool can_encrypt() const override;
  std::unique_ptr<runtime::Stream> encrypt(std::unique_ptr<runtime::Stream> plain) override;
  pgwire::SessionRunner& session_runner() override { return backend_; }

 private:
  static Task<void> run(PgService* self) { co_await self->server_.serve(); }
  // Where it cannot be, its owner logs in as others do.
  Task<void> open_to_owner();
  Task<void> remove_owner_sockets();

  runtime::Environment environment_;
  std::optional<HttpOptions> options_;
  pgwire::SessionRunner& backend_;
  const ServiceSecurity* security_;
  const std::string owner_dir_;
  pgwire::Server server_;
  bool is_open_ = false;
  runtime::TaskGroup serving_;
};

}  // namespace weir::node
