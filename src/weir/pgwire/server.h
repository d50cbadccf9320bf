// A server for PostgreSQL's protocol version 3, used by psql, drivers and BI tools.
//
// Owner: the node, or `weir sql run`. To stop it, call request_stop() and join the group that runs `serve`.
//
// Invariants:
// - At most kConnectionsMax sessions run at once, and an authenticated user has only a share of them. Additional connections
//   are rejected with SQLSTATE 53300.
// - At most kUnauthenticatedMax connections are unauthenticated; at the limit, a new connection evicts the oldest of them.
// - A connection that has not authenticated within kAuthenticationTimeout is closed.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/pgwire/login_throttle.h"
#include "weir/pgwire/server_context.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/fair_semaphore.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"

namespace weir::pgwire {

class Startup;

class Server {
 public:
  static constexpr size_t kConnectionsMax = 600;
  static constexpr size_t kUnauthenticatedMax = kConnectionsMax / 4;
  static constexpr Duration kAuthenticationTimeout = 30s;

  // `environment` and `context` must outlive the server.
  Server(runtime::Environment& environment, ServerContext& context, int64_t sessions_per_user_max = kConnectionsMax);
  ~Server();

  // Errors: propagates errors from Network::listen().
  Task<Result<void>> listen(runtime::Endpoint at);
  // Listens on a Unix socket that only the owner of this process can reach. Its clients have all permissions and are not
  // authenticated. Call after listen().
  Task<Result<void>> listen_on_owner_socket(std::string path);
  // The listening address, with the assigned port if port 0 was requested.
  const runtime::Endpoint& local() const;
  // Accepts connections until stopped. Returns when every session has ended.
  Task<void> serve();
  void request_stop();

 private:
  friend class Startup;
  struct Socket {
    std::unique_ptr<runtime::Listener> listener;
    bool is_owner_socket = false;
  };
  static Task<void> accept(Server* server, const Socket* socket);
  static Task<void> serve_session(Server* server, std::unique_ptr<runtime::Stream> stream, bool is_owner_socket);
  void evict_unauthenticated();
  // Closes the sessions of users who were deleted or whose password changed.
  static Task<void> watch_users(Server* server, const auth::AccessControl* access_control);

  runtime::Environment& environment_;
  ServerContext& context_;
  std::vector<std::unique_ptr<Socket>> sockets_;  // the first is the TCP listener
  LoginThrottle login_throttle_;
  runtime::FairSemaphore session_permits_;
  runtime::TaskGroup server_tasks_;
  std::map<uint64_t, Startup*> sessions_;  // every open connection, oldest first
  uint64_t last_connection_id_ = 0;
  runtime::StopSource stopping_;
};

}  // namespace weir::pgwire
