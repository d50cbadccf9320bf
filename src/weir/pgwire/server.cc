#include "weir/pgwire/server.h"

#include <algorithm>

#include "weir/pgwire/startup.h"

namespace weir::pgwire {

namespace {
constexpr Duration kAcceptPause = 50ms;  // after running out of descriptors
constexpr Duration kUserCheck = 500ms;
}  // namespace

Server::Server(runtime::Environment& environment, Doorkeeper& doorkeeper)
    : environment_(environment), doorkeeper_(doorkeeper), serving_(environment.executor) {}

Server::~Server() = default;

Task<Result<void>> Server::listen(runtime::Endpoint at) {
  WEIR_ASSERT(openings_.empty());
  WEIR_CO_TRY(std::unique_ptr<runtime::Listener> listener, co_await environment_.network.listen(std::move(at)));
  openings_.push_back(std::make_unique<Opening>(std::move(listener), false));
  co_return Result<void>();
}

Task<Result<void>> Server::listen_to_owner(std::string path) {
  WEIR_ASSERT(!openings_.empty() && path.starts_with('/'), path);
  WEIR_CO_TRY(std::unique_ptr<runtime::Listener> listener, co_await environment_.network.listen({std::move(path), 0}));
  openings_.push_back(std::make_unique<Opening>(std::move(listener), true));
  co_return Result<void>();
}

const runtime::Endpoint& Server::local() const {
  WEIR_ASSERT(!openings_.empty());
  return openings_.front()->listener->local();
}

Task<void> Server::serve() {
  WEIR_ASSERT(!openings_.empty());
  for (const auto& opening : openings_) serving_.spawn(&Server::accept, this, opening.get());
  if (const auth::AccessControl* const access_control = doorkeeper_.access_control())
    serving_.spawn(&Server::watch_users, this, access_control);
  (void)co_await serving_.join();
}

Task<void> Server::accept(Server* server, const Opening* opening) {
  runtime::Executor& executor = server->environment_.executor;
  while (!server->stopping_.stop_requested()) {
    Result<std::unique_ptr<runtime::Stream>> stream = co_await opening->listener->accept();
    if (stream) {
      server->serving_.spawn(&Server::serve_session, server, std::move(*stream), opening->is_of_owner);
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
      if (!session->may_stay(access_control->credentials())) session->close();
    }
  }
}

void Server::request_stop() {
  stopping_.request_stop();
  for (const auto& opening : openings_) opening->listener->close();
  for (const auto& [number, session] : sessions_) session->close();
}

Task<void> Server::serve_session(Server* server, std::unique_ptr<runtime::Stream> stream, bool is_of_owner) {
  const uint64_t number = ++server->last_connection_;
  Connection connection(server->environment_.executor, std::move(stream));
  Startup startup(*server, connection, is_of_owner);
  server->make_room_for_strangers();
  server->sessions_.emplace(number, &startup);
  std::optional<SessionStart> start;
  if (!server->stopping_.stop_requested()) start = co_await startup.run();
  if (start) co_await server->doorkeeper_.backend().serve_session(&connection, std::move(*start));
  server->sessions_.erase(number);
}

void Server::make_room_for_strangers() {
  const auto is_stranger = [](const auto& one) { return one.second->is_stranger(); };
  if (static_cast<size_t>(std::ranges::count_if(sessions_, is_stranger)) < kStrangersMax) return;
  std::ranges::find_if(sessions_, is_stranger)->second->close();  // the oldest: numbers grow
}

}  // namespace weir::pgwire
