// The HTTP side of a process: who comes, and what answers him: the console, records by POST, and the plain pages of its kind.
//
// Owner    Node, or `weir sql run`. All that it is given outlives it.
// Order    listen, serve, stop
#pragma once

#include <optional>
#include <string>

#include "weir/console/login/entrance.h"
#include "weir/console/rooms.h"
#include "weir/http/server.h"
#include "weir/node/http/http_quotas.h"
#include "weir/node/options.h"
#include "weir/node/pages.h"
#include "weir/runtime/task_group.h"

namespace weir::node {

struct DoorOptions {
  const auth::Gate& gate;
  console::MeansSource& means;
  const console::NodeFactsSource& facts;
  http::Handler& plain;  // answers what the console does not, and / for programs
  console::HostNames names = {};
  const runtime::Event* ready = nullptr;   // the rest waits for it
  auth::BearerTokens* provider = nullptr;  // of identities, whose tokens are taken
  console::EndedLogins* ended = nullptr;   // on all nodes
  server::Services* quotas = nullptr;      // whose quotas count
  runtime::Network* secure = nullptr;      // on which it listens, where that is not the environment's
};

class Door {
 public:
  Door(runtime::Environment environment, const DoorOptions& options);

  // Errors: those of Network::listen.
  Task<Result<void>> listen(HttpOptions options);
  // Also at this socket, which only processes of the node's owner reach: they are asked nothing. Errors: the same.
  Task<Result<void>> listen_for_owner(std::string file);
  const runtime::Endpoint& local() const { return server_.local(); }
  void serve();
  Task<void> stop();

  std::vector<std::string> routes() const { return rooms_.routes(); }

 private:
  struct OwnersSide final : http::Handler {
    explicit OwnersSide(console::Rooms& rooms) : rooms(rooms) {}
    Task<http::Response> handle(http::Request request) override;
    http::BodyRule body_rule(const http::Request& head) const override { return rooms.body_rule(head); }
    console::Rooms& rooms;
  };
  static Task<void> run(http::Server* server) { co_await server->serve(); }

  console::Inside& inside(server::Services* quotas);

  runtime::Environment environment_;
  runtime::Environment listening_;
  console::NodeWatch watch_;
  console::Rooms rooms_;
  std::optional<HttpQuotas> quotas_;
  console::Entrance entrance_;
  OwnersSide owners_side_{rooms_};
  std::optional<StartGate> gate_;
  std::optional<StartGate> owners_gate_;
  http::Server server_;
  std::optional<http::Server> owners_server_;
  runtime::TaskGroup serving_;
};

}  // namespace weir::node
