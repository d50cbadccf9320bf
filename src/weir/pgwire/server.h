// The SQL door: PostgreSQL's protocol 3, so that psql, drivers and tools connect.
//
// Owner    node, or `weir sql run`. Stop by request_stop() and then join the group that runs `serve`.
// Bounds   kConnectionsMax sessions at once: one more is refused with 53300. Of them kStrangersMax before they have logged in:
// then
//          the oldest of those goes, and each after kLoginMax
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/pgwire/login_throttle.h"
#include "weir/pgwire/server_context.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"

namespace weir::pgwire {

class Startup;

class Server {
 public:
  static constexpr size_t kConnectionsMax = 500;
  static constexpr size_t kUnauthenticatedMax = kConnectionsMax / 4;
  static constexpr Duration kAuthenticationTimeout = 30s;

  // Both outlive the server.
  Server(runtime::Environment& environment, ServerContext& context);
  ~Server();

  // Errors: those of Network::listen.
  Task<Result<void>> listen(runtime::Endpoint at);
  // A socket that only the owner of this process reaches: who comes there may everything, and is asked nothing. After listen().
  Task<Result<void>> listen_on_owner_socket(std::string path);
  // The port is the real one when 0 was asked.
  const runtime::Endpoint& local() const;
  // Accepts until stopped; returns when every session has ended.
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
  // Closes the sessions of users who are gone, or have another password.
  static Task<void> watch_users(Server* server, const auth::AccessControl* access_control);

  runtime::Environment& environment_;
  ServerContext& context_;
  std::vector<std::unique_ptr<Socket>> sockets_;  // the first is for everybody
  LoginThrottle login_throttle_;
  runtime::TaskGroup serving_;
  std::map<uint64_t, Startup*> sessions_;  // every open connection, oldest first
  uint64_t last_connection_ = 0;
  runtime::StopSource stopping_;
};

}  // namespace weir::pgwire
