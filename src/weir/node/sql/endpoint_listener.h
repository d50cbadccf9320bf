// The listener of endpoints: its port, TLS and the keys of tokens. Its handler also exists without a port, for copies.
//
// Owner: SqlChild, or `weir sql run`. Call stop() after the last call of a copy, and before the engine is stopped.
//
// Shard: runs on the session shard.
#pragma once

#include <memory>
#include <optional>

#include "weir/endpoints/handler.h"
#include "weir/http/proxied_handler.h"
#include "weir/http/server.h"
#include "weir/node/options.h"
#include "weir/node/sql/engine_host.h"
#include "weir/node/sql/statement_guard.h"
#include "weir/server/identity_provider.h"
#include "weir/tls/certificate_reloader.h"
#include "weir/tls/network.h"

namespace weir::node {

class EndpointListener final : private endpoints::Backend {
 public:
  // `guard` and `process` may be null. The references and pointers outlive the listener.
  EndpointListener(runtime::Environment& environment, const EngineShards& shards, EngineHost& host, const StatementGuard* guard,
                   const Process* process, std::optional<EndpointOptions> options);

  // Opens the port, if one is configured. `tls` is needed for an encrypted listener. After an error, it may be called again.
  Task<Result<void>> open(std::optional<tls::Settings> tls);
  Task<void> stop();
  std::string metrics() const { return handler_.metrics(); }
  endpoints::Handler& handler() { return handler_; }

 private:
  Result<engine::EndpointAccess*> engine() const override;
  Result<void> check_statement(std::string_view sql) const override;
  runtime::Shard& own_shard() const override { return *shards_.here; }
  runtime::Shard& engine_shard() const override { return *shards_.there; }

  http::Limits limits() const;

  runtime::Environment& environment_;
  const EngineShards shards_;
  EngineHost& host_;
  const StatementGuard* const guard_;
  const Process* const process_;
  const std::optional<EndpointOptions> options_;
  std::unique_ptr<tls::CertificateReloader> certificates_;
  std::optional<tls::Network> tls_network_;
  std::optional<runtime::Environment> listening_environment_;
  const std::unique_ptr<server::IdentityProvider> tokens_;  // null if no issuer is configured
  endpoints::Handler handler_;
  std::optional<http::ProxiedHandler> proxied_;
  std::optional<http::Server> server_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_{environment_.executor};
};

}  // namespace weir::node
