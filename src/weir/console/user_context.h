// What answers one caller over HTTP: a console and an intake of his own. They see and do what he may, since the cluster and the
// engine that they have ask as him.
//
// Owner    Rooms. All that it is given outlives it, but what is in RoomMeans. close() before it goes, with no request under way.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/client/cluster.h"
#include "weir/console/console.h"
#include "weir/intake/intake.h"

namespace weir::console {

using runtime::Task;

// The host names by which the process is known to clients: requests that change something must name one.
using HostNames = std::vector<std::string>;

// A way to the brokers that is one caller's.
class UserTransport : public rpc::Transport {
 public:
  // When the client that used it has shut down.
  virtual Task<void> close() = 0;
};

struct UserBackends {
  client::ClientOptions client;
  std::unique_ptr<UserTransport> transport = nullptr;  // of `client`, when it has one of its own
  std::unique_ptr<EngineReader> engine;
  std::unique_ptr<SqlRoutes> sql;
};
class UserBackendFactory {
 public:
  virtual ~UserBackendFactory() = default;
  // How a caller reaches the cluster and the engine.
  virtual UserBackends backends_for(const auth::Caller& caller) = 0;
};

// What all rooms share.
struct SharedServices {
  runtime::Environment& environment;
  const auth::AccessControl& access_control;
  UserBackendFactory& backends;
  NodeWatch& watch;
  http::Handler& plain;  // pages about the node
  HostNames names;
};

class UserContext final : public http::Handler {
 public:
  UserContext(const SharedServices& services, auth::Caller caller);

  Task<http::Response> handle(http::Request request) override { return router_.handle(std::move(request)); }
  http::BodyRule body_rule(const http::Request& head) const override { return router_.body_rule(head); }
  std::vector<std::string> routes() const { return router_.routes(); }
  Task<void> close();

 private:
  // The plain pages tell of the whole node.
  struct NodePages final : http::Handler {
    NodePages(http::Handler& pages, Visitor visitor) : pages(pages), visitor(std::move(visitor)) {}
    Task<http::Response> handle(http::Request request) override;
    http::Handler& pages;
    Visitor visitor;
  };

  UserBackends backends_;
  client::Cluster cluster_;
  NodePages node_pages_;
  Console console_;
  intake::Intake intake_;
  http::Router router_;
};

}  // namespace weir::console
