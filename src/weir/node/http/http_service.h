// The HTTP side of a process: who comes, and what answers him: the console, records by POST, and the plain pages of its kind.
//
// Owner    Node, or `weir sql run`. All that it is given outlives it.
// Order    listen, serve, stop
#pragma once

#include <optional>
#include <string>

#include "weir/console/login/auth_handler.h"
#include "weir/console/user_context_cache.h"
#include "weir/http/server.h"
#include "weir/node/http/http_quotas.h"
#include "weir/node/options.h"
#include "weir/node/pages.h"
#include "weir/runtime/task_group.h"

namespace weir::node {

struct HttpServiceOptions {
  const auth::AccessControl& access_control;
  console::UserBackendFactory& backends;
  const console::NodeFactsSource& facts;
  http::Handler& plain;  // answers what the console does not, and / for programs
  console::HostNames names = {};
  const runtime::Event* ready = nullptr;           // the rest waits for it
  auth::BearerTokenValidator* provider = nullptr;  // of identities, whose tokens are taken
  console::EndedLogins* ended_logins = nullptr;    // on all nodes
  server::Services* quotas = nullptr;              // whose quotas count
  runtime::Network* secure = nullptr;              // on which it listens, where that is not the environment's
};

class HttpService {
 public:
  HttpService(runtime::Environment environment, const HttpServiceOptions& options);

  // Errors: those of Network::listen.
  Task<Result<void>> listen(HttpOptions options);
  // Also at this socket, which only processes of the node's owner reach: they are asked nothing. Errors: the same.
  Task<Result<void>> listen_for_owner(std::string file);
  const runtime::Endpoint& local() const { return server_.local(); }
  void serve();
  Task<void> stop();

  std::vector<std::string> routes() const { return users_.routes(); }

 private:
  struct OwnerHandler final : http::Handler {
    explicit OwnerHandler(console::UserContextCache& users) : users(users) {}
    Task<http::Response> handle(http::Request request) override;
    http::BodyRule body_rule(const http::Request& head) const override { return users.body_rule(head); }
    console::UserContextCache& users;
  };
  static Task<void> run(http::Server* server) { co_await server->serve(); }

  console::AuthenticatedHandler& authenticated_handler(server::Services* quotas);

  runtime::Environment environment_;
  runtime::Environment listening_;
  console::NodeWatch watch_;
  console::UserContextCache users_;
  std::optional<HttpQuotas> quotas_;
  console::AuthHandler auth_handler_;
  OwnerHandler owner_handler_{users_};
  std::optional<StartGate> start_gate_;
  std::optional<StartGate> owner_start_gate_;
  http::Server server_;
  std::optional<http::Server> owner_server_;
  runtime::TaskGroup serving_;
};

}  // namespace weir::node
