// The HTTP server of a process. It authenticates requests and serves the web console, record ingestion, the schema
// registry and the status pages.
//
// Owner: Node, or `weir sql run`. All arguments must outlive the service. Call listen(), serve() and stop() in that order.
#pragma once

#include <optional>
#include <string>

#include "weir/console/history/history.h"
#include "weir/console/login/auth_handler.h"
#include "weir/console/user_context_cache.h"
#include "weir/http/proxied_handler.h"
#include "weir/http/server.h"
#include "weir/node/http/http_quotas.h"
#include "weir/node/http/registry_routes.h"
#include "weir/node/options.h"
#include "weir/node/pages.h"
#include "weir/runtime/task_group.h"

namespace weir::node {

struct HttpServiceOptions {
  const auth::AccessControl& access_control;
  console::UserBackendFactory& backends;
  const console::NodeInfoSource& node_info;
  http::Handler& fallback;  // serves paths that the console does not, and / for non-browser clients
  console::StoredState& state;
  std::string history_dir = {};  // empty: no history is recorded
  console::HostNames names = {};
  const runtime::Event* ready = nullptr;             // until it is set, only health checks and metrics are served
  bool has_console = true;                           // false: only health checks and metrics are ever served
  auth::BearerTokenValidator* provider = nullptr;    // validates the tokens of an identity provider
  console::RevokedLogins* revoked_logins = nullptr;  // logouts, shared by all nodes
  server::Services* quotas = nullptr;                // provides the client quotas
  http::ProxyOptions proxy = {};
  runtime::Network* tls_network = nullptr;  // the TLS network to listen on; null: the environment's network
  registry::Registry* registry = nullptr;
  console::SingleSignOn* sign_on = nullptr;
  runtime::ShardPool* shards = nullptr;  // they decompress and parse large bodies
  http::Limits limits = {};
  http::ConnectionObserver* connection_observer = nullptr;
  const auth::AccessToken* token = nullptr;
};

class HttpService {
 public:
  HttpService(runtime::Environment environment, const HttpServiceOptions& options);

  // Propagates errors from Network::listen().
  Task<Result<void>> listen(HttpOptions options);
  // Also listens on a Unix socket that only the node's owner can open, without authentication. Returns the same errors as
  // listen().
  Task<Result<void>> listen_for_owner(std::string file);
  // Also listens on an address that serves only the schema registry. `tls_network` may be null. Returns the same errors.
  Task<Result<void>> listen_for_registry(runtime::Endpoint at, runtime::Network* tls_network);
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
  static Task<void> record_history(HttpService* self);

  console::AuthenticatedHandler& authenticated_handler(server::Services* quotas);

  runtime::Environment environment_;
  runtime::Environment listener_environment_;
  console::NodeSampler sampler_;
  console::UserBackendFactory& backends_;
  const runtime::Event* ready_;
  console::History history_;
  runtime::StopSource history_stop_;
  console::UserContextCache users_;
  std::optional<HttpQuotas> quotas_;
  RegistryRoutes registry_routes_;
  console::AuthHandler auth_handler_;
  OwnerHandler owner_handler_{users_};
  std::optional<StartGate> start_gate_;
  std::optional<StartGate> owner_start_gate_;
  RegistryErrorFormat registry_errors_;
  http::ProxiedHandler proxied_;
  http::Server server_;
  std::optional<http::Server> owner_server_;
  RegistryRoot registry_root_{proxied_};
  std::optional<runtime::Environment> registry_environment_;
  std::optional<http::Server> registry_server_;
  runtime::TaskGroup serving_;
};

}  // namespace weir::node
