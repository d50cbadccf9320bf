// The node's SQL component. The engine runs in a child process (sql_child.h); this class is the broker's interface to it.
//
// A node becomes ready before its views do: view state is recovered while the broker already serves clients.
//
// Shard: runs on the broker shard.
#pragma once

#include <memory>
#include <string>

#include "weir/console/engine_reader.h"
#include "weir/console/node_info.h"
#include "weir/console/sql_routes.h"
#include "weir/node/component.h"
#include "weir/node/node_context.h"
#include "weir/node/sql/registered_nodes.h"
#include "weir/node/sql/view_metrics.h"
#include "weir/pgwire/server_context.h"

namespace weir::node {

class Broker;
class Encryption;
class PgService;
class SqlSupervisor;
struct ServiceSecurity;

class SqlService final : public Component, public pgwire::SessionRunner {
 public:
  // How long /metrics waits for the SQL process.
  static constexpr Duration kScrapeWaitMax = 1s;

  // Without options.sql_launcher, every request fails with kUnavailable. All arguments outlive the service.
  SqlService(NodeContext& context, const Broker& broker, const ServiceSecurity& security);
  ~SqlService() override;

  // Sets the PostgreSQL listener to advertise. Other nodes direct users to its address for this node's objects. Call before
  // serve(); the listener must be open when serve() runs.
  void advertise(const PgService& listener) { pg_service_ = &listener; }
  Task<Result<void>> check() override;
  Task<Result<void>> serve() override;
  // Safe to call more than once.
  Task<Result<void>> stop() override;

  // The returned objects act with the permissions of `caller`. The service must outlive them.
  std::unique_ptr<console::EngineReader> engine_for(const auth::Caller& caller);
  std::unique_ptr<console::SqlRoutes> routes_for(const auth::Caller& caller);
  Task<void> serve_session(pgwire::Connection* connection, pgwire::SessionStart start) override;
  Task<void> cancel(int32_t pid, int32_t secret) override;

  // Adds the metrics of the process and its objects. While the process is unresponsive, the objects of the last scrape are
  // reported as down.
  Task<void> add_metrics(std::string* text);
  // Adds the CPU time and memory of the process.
  void add_usage(console::NodeInfo& node_info) const;

 private:
  std::string address() const;
  Task<void> refresh_engine_metrics();

  NodeContext& context_;
  const Broker& broker_;
  const auth::AccessControl& access_control_;
  const Encryption& encryption_;
  const PgService* pg_service_ = nullptr;
  RegisteredNodes nodes_;
  bool is_serving_ = false;
  size_t waiting_requests_ = 0;
  size_t sessions_ = 0;
  runtime::WaitQueue session_ended_;
  EngineMetrics engine_metrics_;  // metrics from the last scrape
  std::unique_ptr<SqlSupervisor> supervisor_;
};

// The SQL address to show to users for a node that is advertised as `host`. A loopback address includes the host: "localhost:9095
// on n2".
std::string sql_address(const runtime::Endpoint& listener, const std::string& host);

}  // namespace weir::node
