// The web console and HTTP ingestion of one user. Their Kafka client and SQL engine act as that user, so the user's permissions
// apply to every route.
//
// Owner: UserContextCache. The context owns its UserBackends; all other constructor arguments must outlive it. Call close()
// before destruction, with no request in progress.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/client/cluster.h"
#include "weir/console/admin/action_audit.h"
#include "weir/console/admin/management_routes.h"
#include "weir/console/cluster/cluster_routes.h"
#include "weir/console/console.h"
#include "weir/console/history/history_routes.h"
#include "weir/intake/intake.h"

namespace weir::console {

// The host names under which clients know this process. A request that changes state must use one of them.
using HostNames = std::vector<std::string>;

// A transport to the brokers for one user.
class UserTransport : public rpc::Transport {
 public:
  // Call after the client that used the transport has shut down.
  virtual Task<void> close() = 0;
};

struct UserBackends {
  client::ClientOptions client;
  std::unique_ptr<UserTransport> transport = nullptr;  // used by `client`, if set
  std::unique_ptr<EngineReader> engine;
  std::unique_ptr<SqlRoutes> sql;
};
class UserBackendFactory {
 public:
  virtual ~UserBackendFactory() = default;
  // Creates the cluster client options and the engine for `caller`.
  virtual UserBackends backends_for(const auth::Caller& caller) = 0;
};

// Services shared by all user contexts.
struct SharedServices {
  runtime::Environment& environment;
  const auth::AccessControl& access_control;
  UserBackendFactory& backends;
  NodeSampler& sampler;
  http::Handler& plain;  // the node's status pages
  HostNames names;
  StoredState& state;
  History& history;
  runtime::ShardPool* shards = nullptr;
  std::shared_ptr<RecordBudget> record_budget = std::make_shared<RecordBudget>();
};

class UserContext final : public http::Handler {
 public:
  UserContext(const SharedServices& services, auth::Caller caller);

  Task<http::Response> handle(http::Request request) override { return audit_.handle(std::move(request)); }
  http::BodyRule body_rule(const http::Request& head) const override { return router_.body_rule(head); }
  std::vector<std::string> routes() const { return router_.routes(); }
  Task<void> close();

 private:
  // The status pages describe the whole node, so they require DESCRIBE on the cluster.
  struct NodePages final : http::Handler {
    NodePages(http::Handler& pages, ConsoleUser user) : pages(pages), user(std::move(user)) {}
    Task<http::Response> handle(http::Request request) override;
    http::Handler& pages;
    ConsoleUser user;
  };

  UserBackends backends_;
  client::Cluster cluster_;
  NodePages node_pages_;
  Console console_;
  ClusterRoutes cluster_routes_;
  HistoryRoutes history_routes_;
  intake::Intake intake_;
  http::Router router_;
  ManagementRoutes management_routes_;
  ActionAudit audit_;
};

}  // namespace weir::console
