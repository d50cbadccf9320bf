#include "weir/http/server.h"

#include "weir/http/connection.h"

namespace weir::http {

using runtime::Task;

namespace {
constexpr Duration kAcceptPause = 50ms;  // after running out of descriptors
}

Server::Server(runtime::Environment& environment, Handler& handler, runtime::ShardPool* shards)
    : environment_(environment), handler_(handler), shards_(shards), connections_(environment.executor) {}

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
    if (connections_.size() >= kConnectionsMax && !make_room()) continue;  // dropping the stream closes it
    connections_.spawn(&Server::serve_connection, this, std::move(*stream));
  }
  (void)co_await connections_.join();
}

void Server::request_stop() {
  stopping_ = true;
  if (listener_ != nullptr) listener_->close();
  open_.for_each([](Connection& connection) { connection.close(); });
}

// Whether a connection with nothing to do was closed for a new one.
bool Server::make_room() {
  Connection* longest = nullptr;
  open_.for_each([&](Connection& connection) {
    if (connection.idle_since() && (longest == nullptr || *connection.idle_since() < *longest->idle_since()))
      longest = &connection;
  });
  if (longest == nullptr || environment_.executor.now() - *longest->idle_since() < kIdleMin) return false;
  longest->make_room();
  return true;
}

Task<void> Server::serve_connection(Server* server, std::unique_ptr<runtime::Stream> stream) {
  Connection connection(*server, std::move(stream));
  server->open_.push_back(connection);
  if (!server->stopping_) co_await connection.serve();
}

}  // namespace weir::http
