#include "weir/node/sql/endpoint_listener.h"

#include <algorithm>

namespace weir::node {

Result<engine::EndpointAccess*> EndpointListener::engine() const {
  WEIR_TRY(engine::Engine* const engine, host_.current_engine());
  return &engine->endpoints();
}

Result<void> EndpointListener::check_statement(std::string_view sql) const {
  return guard_ == nullptr ? Result<void>() : guard_->check_statement(sql);
}

Task<Result<void>> EndpointListener::open(EndpointOptions options, std::optional<tls::Settings> tls) {
  const HttpOptions& listener = options.listener;
  runtime::Network* network = &environment_.network;
  if (listener.is_encrypted) {
    WEIR_CO_TRY(certificates_, co_await tls::CertificateReloader::open(environment_, tls::Side::kServer,
                                                                       std::move(tls).value_or(tls::Settings())));
    network = &tls_network_.emplace(environment_, certificates_.get(), nullptr);
  }
  endpoints::HandlerOptions served{.origins = options.origins, .limits = listener.limits};
  if (options.token_rules != nullptr) {
    server::IdentityProvider& provider = tokens_.emplace(environment_, options.token_rules);
    WEIR_CO_CHECK(co_await provider.open());
    served.tokens = &provider;
  }
  // A quarter of the file descriptors remains for the engine and the sessions.
  if (const uint64_t descriptors = process_ == nullptr ? 0 : process_->stats().descriptors_max; descriptors > 0)
    served.limits.connections = std::min(served.limits.connections, static_cast<int64_t>(descriptors / 4 * 3));
  const auto connections = static_cast<size_t>(served.limits.connections);
  const endpoints::Backend& backend = *this;
  http::Handler& handler = proxied_.emplace(listener.proxy, handler_.emplace(environment_, backend, std::move(served)));
  const runtime::Environment& base = environment_;
  runtime::Environment& listening = listening_environment_.emplace(
      runtime::Environment{base.executor, base.clock, base.random, *network, base.disk, base.offload, base.log});
  http::Server& server = server_.emplace(listening, handler, nullptr, connections);
  WEIR_CO_CHECK(co_await server.listen(listener.bind));
  environment_.log.info("serving endpoints at {}://{}, for up to {} connections", listener.is_encrypted ? "https" : "http",
                        server.local().text(), connections);
  const auto watch = [](auto* watched, runtime::StopToken stop) { return watched->watch(std::move(stop)); };
  if (certificates_ != nullptr) tasks_.spawn(watch, certificates_.get(), stop_.token());
  if (tokens_) tasks_.spawn(watch, &*tokens_, stop_.token());
  tasks_.spawn([](http::Server* serving) { return serving->serve(); }, &server);
  co_return Result<void>();
}

Task<void> EndpointListener::stop() {
  stop_.request_stop();
  if (server_) server_->request_stop();
  if (handler_) handler_->request_stop();
  (void)co_await tasks_.join();
  if (handler_) co_await handler_->close();
}

}  // namespace weir::node
