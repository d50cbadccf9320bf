#include "weir/http/server.h"

#include "weir/http/connection.h"

namespace weir::http {

using runtime::Task;

namespace {
constexpr Duration kAcceptPause = 50ms;  // after running out of descriptors
}

Server::Server(runtime::Environment& environment, Handler& handler, runtime::ShardPool* shards, size_t connections_max, ConnectionObserver* observer)
    : environment_(environment), handler_(handler), shards_(shards), connections_max_(connections_max), observer_(observer),
      connections_(environment.executor) {}

Server::~Server() = default;

Task<Result<void>> Server::listen(runtime::Endpoint at) {
  WEIR_CO_TRY(listener_, co_await environment_.network.listen(std::move(at)));
  co_return Result<void>();
}

const runtime::Endpoint& Server::local() const {
  WEIR_ASSERT(listener_ != nullptr);
  return listener_->local();
}

Task<void> Server::serve() {
  WEIR_ASSERT(listener_ != nullptr);
  while (!stopping_) {
    Result<std::unique_ptr<runtime::Stream>> stream = co_await listener_->accept();
    if (!stream) {
      if (stream.error().code() != ErrorCode::kUnavailable) break;
      (void)co_await runtime::sleep_until(environment_.executor, environment_.executor.now() + kAcceptPause);
      continue;
    }
    if (connections_.size() >= connections_max_ && !make_room()) continue;  // dropping the stream closes it
    connections_.spawn(&Server::serve_connection, this, std::move(*stream));
    if (is_over_limit()) co_await runtime::yield(environment_.executor);  // it reads its request before others can replace it
  }
  (void)co_await connections_.join();
}

void Server::request_stop() {
  stopping_ = true;
  if (listener_ != nullptr) listener_->close();
  open_.for_each([](Connection& connection) { connection.close(); });
}

// Returns whether a new connection can be served, in place of an idle one or as a spare one.
bool Server::make_room() {
  const bool has_spare = connections_.size() - evicted_ < connections_max_ + Limits::kSpareConnections;
  if (idle_.empty()) return has_spare;
  const auto [since, longest] = *idle_.begin();
  if (environment_.executor.now() - since < (has_spare ? kIdleMin : Duration(0))) return has_spare;
  longest->evict();
  return true;
}

Task<void> Server::serve_connection(Server* server, std::unique_ptr<runtime::Stream> stream) {
  Connection connection(*server, std::move(stream));
  server->open_.push_back(connection);
  if (server->observer_ != nullptr) server->observer_->on_connection_count(server->connections_.size());
  if (!server->stopping_) co_await connection.serve();
  if (server->observer_ != nullptr) server->observer_->on_connection_count(server->connections_.size() - 1);
}

}  // namespace weir::http
