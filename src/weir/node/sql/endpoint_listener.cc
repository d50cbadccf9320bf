#include "weir/node/sql/endpoint_listener.h"

#include <algorithm>

namespace weir::node {

EndpointListener::EndpointListener(runtime::Environment& environment, const EngineShards& shards, EngineHost& host,
                                   const StatementGuard* guard, const Process* process, std::optional<EndpointOptions> options)
    : environment_(environment),
      shards_(shards),
      host_(host),
      guard_(guard),
      process_(process),
      options_(std::move(options)),
      tokens_(options_ && options_->token_rules != nullptr
                  ? std::make_unique<server::IdentityProvider>(environment, options_->token_rules)
                  : nullptr),
      handler_(
          environment, *this,
          {.origins = options_ ? options_->origins : std::vector<std::string>(), .tokens = tokens_.get(), .limits = limits()}) {}

// A quarter of the file descriptors remains for the engine and the sessions.
http::Limits EndpointListener::limits() const {
  http::Limits limits = options_ ? options_->listener.limits : http::Limits();
  if (const uint64_t descriptors = process_ == nullptr ? 0 : process_->stats().descriptors_max; descriptors > 0)
    limits.connections = std::min(limits.connections, static_cast<int64_t>(descriptors / 4 * 3));
  return limits;
}

Result<engine::EndpointAccess*> EndpointListener::engine() const {
  WEIR_TRY(engine::Engine* const engine, host_.current_engine());
  return &engine->endpoints();
}

Result<void> EndpointListener::check_statement(std::string_view sql) const {
  return guard_ == nullptr ? Result<void>() : guard_->check_statement(sql);
}

Task<Result<void>> EndpointListener::open(std::optional<tls::Settings> tls) {
  if (!options_) co_return Result<void>();
  const HttpOptions& listener = options_->listener;
  runtime::Network* network = &environment_.network;
  if (listener.is_encrypted) {
    WEIR_CO_TRY(certificates_, co_await tls::CertificateReloader::open(environment_, tls::Side::kServer,
                                                                       std::move(tls).value_or(tls::Settings())));
    network = &tls_network_.emplace(environment_, certificates_.get(), nullptr);
  }
  if (tokens_ != nullptr) WEIR_CO_CHECK(co_await tokens_->open());
  const auto connections = static_cast<size_t>(limits().connections);
  http::Handler& handler = proxied_.emplace(listener.proxy, handler_);
  const runtime::Environment& base = environment_;
  runtime::Environment& listening = listening_environment_.emplace(
      runtime::Environment{base.executor, base.clock, base.random, *network, base.disk, base.offload, base.log});
  http::Server& server = server_.emplace(listening, handler, nullptr, connections);
  WEIR_CO_CHECK(co_await server.listen(listener.bind));
  environment_.log.info("serving endpoints at {}://{}, for up to {} connections", listener.is_encrypted ? "https" : "http",
                        server.local().text(), connections);
  const auto watch = [](auto* watched, runtime::StopToken stop) { return watched->watch(std::move(stop)); };
  if (certificates_ != nullptr) tasks_.spawn(watch, certificates_.get(), stop_.token());
  if (tokens_ != nullptr) tasks_.spawn(watch, tokens_.get(), stop_.token());
  tasks_.spawn([](http::Server* serving) { return serving->serve(); }, &server);
  co_return Result<void>();
}

Task<void> EndpointListener::stop() {
  stop_.request_stop();
  if (server_) server_->request_stop();
  handler_.request_stop();
  (void)co_await tasks_.join();
  co_await handler_.close();
}

}  // namespace weir::node
