#include "weir/pgwire/server.h"

#include <algorithm>

#include "weir/pgwire/startup.h"

namespace weir::pgwire {

namespace {
constexpr Duration kAcceptPause = 50ms;  // after running out of file descriptors
constexpr Duration kUserCheck = 500ms;
}  // namespace

Server::Server(runtime::Environment& environment, ServerContext& context, int64_t sessions_per_user_max)
    : environment_(environment),
      context_(context),
      session_permits_(kConnectionsMax, sessions_per_user_max),
      server_tasks_(environment.executor) {}

Server::~Server() = default;

Task<Result<void>> Server::listen(runtime::Endpoint at) {
  WEIR_ASSERT(sockets_.empty());
  WEIR_CO_TRY(std::unique_ptr<runtime::Listener> listener, co_await environment_.network.listen(std::move(at)));
  sockets_.push_back(std::make_unique<Socket>(std::move(listener), false));
  co_return Result<void>();
}

Task<Result<void>> Server::listen_on_owner_socket(std::string path) {
  WEIR_ASSERT(!sockets_.empty() && path.starts_with('/'), path);
  WEIR_CO_TRY(std::unique_ptr<runtime::Listener> listener, co_await environment_.network.listen({std::move(path), 0}));
  sockets_.push_back(std::make_unique<Socket>(std::move(listener), true));
  co_return Result<void>();
}

const runtime::Endpoint& Server::local() const {
  WEIR_ASSERT(!sockets_.empty());
  return sockets_.front()->listener->local();
}

Task<void> Server::serve() {
  WEIR_ASSERT(!sockets_.empty());
  for (const auto& socket : sockets_) server_tasks_.spawn(&Server::accept, this, socket.get());
  if (const auth::AccessControl* const access_control = context_.access_control())
    server_tasks_.spawn(&Server::watch_users, this, access_control);
  (void)co_await server_tasks_.join();
}

Task<void> Server::accept(Server* server, const Socket* socket) {
  runtime::Executor& executor = server->environment_.executor;
  while (!server->stopping_.stop_requested()) {
    Result<std::unique_ptr<runtime::Stream>> stream = co_await socket->listener->accept();
    if (stream) {
      server->server_tasks_.spawn(&Server::serve_session, server, std::move(*stream), socket->is_owner_socket);
      continue;
    }
    if (stream.error().code() != ErrorCode::kUnavailable) break;
    (void)co_await runtime::sleep_until(executor, executor.now() + kAcceptPause);
  }
}

Task<void> Server::watch_users(Server* server, const auth::AccessControl* access_control) {
  runtime::Executor& executor = server->environment_.executor;
  while (co_await runtime::sleep_until(executor, executor.now() + kUserCheck, server->stopping_.token())) {
    for (const auto& [number, session] : server->sessions_) {
      if (!session->has_valid_credentials(access_control->credentials())) session->close();
    }
  }
}

void Server::request_stop() {
  stopping_.request_stop();
  for (const auto& socket : sockets_) socket->listener->close();
  for (const auto& [number, session] : sessions_) session->close();
}

Task<void> Server::serve_session(Server* server, std::unique_ptr<runtime::Stream> stream, bool is_owner_socket) {
  const uint64_t number = ++server->last_connection_id_;
  Connection connection(server->environment_.executor, std::move(stream));
  Startup startup(*server, connection, is_owner_socket);
  server->evict_unauthenticated();
  server->sessions_.emplace(number, &startup);
  std::optional<SessionStart> start;
  if (!server->stopping_.stop_requested()) start = co_await startup.run();
  if (start) co_await server->context_.session_runner().serve_session(&connection, std::move(*start));
  server->sessions_.erase(number);
}

void Server::evict_unauthenticated() {
  const auto is_unauthenticated = [](const auto& one) { return one.second->is_unauthenticated(); };
  if (static_cast<size_t>(std::ranges::count_if(sessions_, is_unauthenticated)) < kUnauthenticatedMax) return;
  std::ranges::find_if(sessions_, is_unauthenticated)->second->close();  // the oldest, since connection numbers increase
}

}  // namespace weir::pgwire
