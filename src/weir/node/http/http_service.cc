#include "weir/node/http/http_service.h"

#include "weir/node/free_endpoint.h"

namespace weir::node {

namespace {

std::optional<StartGate> start_gate_for(const HttpServiceOptions& options, http::Handler& pages) {
  if (options.ready == nullptr) return std::nullopt;
  return std::optional<StartGate>(std::in_place, *options.ready, pages, options.has_console);
}

console::HostNames allowed_host_names(const HttpServiceOptions& options) {
  console::HostNames names = options.names;
  if (options.proxy.url) names.push_back(options.proxy.url->host);
  return names;
}

runtime::Environment listening_environment(const runtime::Environment& base, runtime::Network* tls_network) {
  return {base.executor, base.clock,   base.random, tls_network == nullptr ? base.network : *tls_network,
          base.disk,     base.offload, base.log};
}

}  // namespace

HttpService::HttpService(runtime::Environment environment, const HttpServiceOptions& options)
    : environment_(environment),
      listener_environment_(listening_environment(environment, options.tls_network)),
      sampler_(environment_, options.node_info),
      backends_(options.backends),
      ready_(options.ready),
      history_(environment_, options.history_dir),
      users_({environment_, options.access_control, options.backends, sampler_, options.fallback, allowed_host_names(options),
              options.state, history_, options.shards}),
      registry_routes_(options.registry, http::CsrfGuard(allowed_host_names(options)), authenticated_handler(options.quotas)),
      auth_handler_(environment_, options.access_control, http::CsrfGuard(allowed_host_names(options)), registry_routes_,
                    options.fallback, options.provider, options.revoked_logins, console::built_assets(), options.sign_on,
                    options.limits, options.token),
      start_gate_(start_gate_for(options, auth_handler_)),
      owner_start_gate_(start_gate_for(options, owner_handler_)),
      registry_errors_(start_gate_ ? static_cast<http::Handler&>(*start_gate_) : auth_handler_),
      proxied_(options.proxy, registry_errors_),
      server_(listener_environment_, proxied_, options.shards, static_cast<size_t>(options.limits.connections),
              options.connection_observer),
      serving_(environment.executor) {}

console::AuthenticatedHandler& HttpService::authenticated_handler(server::Services* quotas) {
  if (quotas == nullptr) return users_;
  return quotas_.emplace(*quotas, users_);
}

Task<Result<void>> HttpService::listen(HttpOptions options) {
  if (options.limits.lacks_descriptors)
    environment_.log.info("the file descriptor limit (ulimit -n) allows {} HTTP connections", options.limits.connections);
  co_return co_await server_.listen(co_await free_endpoint(&environment_, std::move(options)));
}

Task<Result<void>> HttpService::listen_for_owner(std::string file) {
  owner_server_.emplace(environment_, owner_start_gate_ ? static_cast<http::Handler&>(*owner_start_gate_) : owner_handler_);
  const Result<void> listening = co_await owner_server_->listen({std::move(file), 0});
  if (!listening) owner_server_.reset();
  co_return listening;
}

Task<Result<void>> HttpService::listen_for_registry(runtime::Endpoint at, runtime::Network* tls_network) {
  registry_server_.emplace(registry_environment_.emplace(listening_environment(environment_, tls_network)), registry_root_);
  const Result<void> listening = co_await registry_server_->listen(std::move(at));
  if (!listening) registry_server_.reset();
  if (listening) environment_.log.info("the schema registry listens on {}", registry_server_->local().text());
  co_return listening;
}

Task<void> HttpService::record_history(HttpService* self) {
  const runtime::StopToken stop = self->history_stop_.token();
  runtime::Executor& executor = self->environment_.executor;
  while (self->ready_ != nullptr && !self->ready_->is_set()) {
    if (!co_await runtime::sleep_until(executor, executor.now() + 1s, stop)) co_return;
  }
  const console::UserBackends backends = self->backends_.backends_for({.principal = {}, .host = {}, .is_owner = true});
  co_await backends.sql->close();
  client::Cluster cluster(self->environment_, backends.client);
  co_await self->history_.record(&cluster, stop);
  co_await cluster.shut_down();
  if (backends.transport) co_await backends.transport->close();
}

void HttpService::serve() {
  if (history_.is_enabled()) serving_.spawn(&HttpService::record_history, this);
  serving_.spawn(&HttpService::run, &server_);
  if (owner_server_) serving_.spawn(&HttpService::run, &*owner_server_);
  if (registry_server_) serving_.spawn(&HttpService::run, &*registry_server_);
}

Task<void> HttpService::stop() {
  history_stop_.request_stop();
  server_.request_stop();
  if (owner_server_) owner_server_->request_stop();
  if (registry_server_) registry_server_->request_stop();
  auth_handler_.request_stop();
  if (quotas_) quotas_->request_stop();
  (void)co_await serving_.join();
  co_await users_.close();
  co_await sampler_.close();
}

Task<http::Response> HttpService::OwnerHandler::handle(http::Request request) {
  auth::Caller owner{.principal = {}, .host = request.peer.host, .is_owner = true};
  return users.handle_as(std::move(owner), std::move(request));
}

}  // namespace weir::node
