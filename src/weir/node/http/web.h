// The node's HTTP component: the web console, record ingestion, the schema registry, metrics and health checks.
#pragma once

#include <memory>
#include <optional>

#include "weir/console/node_info.h"
#include "weir/node/auth/service_security.h"
#include "weir/node/broker.h"
#include "weir/node/component.h"
#include "weir/node/http/http_service.h"
#include "weir/node/http/metadata_state.h"
#include "weir/node/http/shared_logouts.h"
#include "weir/node/loopback_transport.h"
#include "weir/node/pages.h"

namespace weir::node {

// The name of the Unix socket in state_dir on which the node serves HTTP to its owner.
inline constexpr std::string_view kWebSocket = "web.sock";

class Web final : public Component, public console::NodeInfoSource, console::UserBackendFactory {
 public:
  Web(NodeContext& context, const Directories& directories, const Controller& controller, const Broker& broker, SqlService& sql,
      const ServiceSecurity& security);

  Task<Result<void>> check() override;
  Task<Result<void>> open() override;
  Task<Result<void>> stop() override;
  console::NodeInfo node_info() const override;

  // The listening address. Valid after open().
  std::optional<runtime::Endpoint> endpoint() const;

  // The routes of a user context, for tests. Valid after open().
  std::vector<std::string> routes() const { return http_service_->routes(); }

 private:
  console::UserBackends backends_for(const auth::Caller& caller) override;
  console::HostNames names() const;
  Task<void> listen_for_owner();

  NodeContext& context_;
  const Directories& directories_;
  const Controller& controller_;
  const Broker& broker_;
  SqlService& sql_;
  const ServiceSecurity& security_;
  std::unique_ptr<Pages> pages_;
  std::unique_ptr<SharedLogouts> logouts_;
  std::optional<MetadataState> state_;
  std::unique_ptr<console::SingleSignOn> sign_on_;
  std::optional<LoopbackTransport> registry_transport_;
  std::optional<client::Cluster> registry_cluster_;
  std::optional<registry::Registry> registry_;
  std::unique_ptr<http::ConnectionObserver> descriptor_share_;
  std::unique_ptr<HttpService> http_service_;
};

}  // namespace weir::node
