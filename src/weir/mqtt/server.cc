#include "weir/mqtt/server.h"

#include <utility>

#include "weir/base/metrics.h"
#include "weir/mqtt/connection.h"
#include "weir/mqtt/publisher.h"

namespace weir::mqtt {
namespace {

constexpr Duration kAcceptPause = 50ms;  // after running out of file descriptors
constexpr Duration kMaintenanceInterval = 500ms;

}  // namespace

Server::Server(const runtime::Environment& environment, Backend& backend, MetricRegistry& metrics, Limits limits,
               TopicMapping mapping, std::unique_ptr<runtime::Listener> listener)
    : environment_(environment),
      backend_(backend),
      limits_(limits),
      mapping_(std::move(mapping)),
      listener_(std::move(listener)),
      reporter_(environment.executor, environment.log, metrics),
      sessions_(limits.connections_max),
      tasks_(environment.executor) {
  WEIR_ASSERT(limits.packet_bytes_max <= size_t{kBufferBytesMax / 2}, limits.packet_bytes_max);
  metrics.gauge("weir_mqtt_connections", "Connected MQTT clients.", {}, [this] { return static_cast<double>(clients_.size()); });
}

void Server::start() {
  tasks_.spawn(&Server::accept, this);
  tasks_.spawn(&Server::maintain, this);
}

Task<void> Server::stop(Duration drain) {
  stopping_.request_stop();
  listener_->close();
  for (const auto& [id, connection] : connections_) connection->shut_down();
  (void)co_await tasks_.join(Deadline::at(environment_.executor.now() + drain));
  aborting_.request_stop();
  for (const auto& [id, connection] : connections_) connection->close();
  (void)co_await tasks_.join();
  for (const auto& [key, cached] : publishers_) co_await cached.publisher->close();
  publishers_.clear();
}

Task<void> Server::accept(Server* server) {
  runtime::Executor& executor = server->environment_.executor;
  while (!server->stopping_.stop_requested()) {
    Result<std::unique_ptr<runtime::Stream>> stream = co_await server->listener_->accept();
    if (stream) {
      server->tasks_.spawn(&Server::serve_connection, server, std::move(*stream));
      continue;
    }
    if (stream.error().code() != ErrorCode::kUnavailable) break;
    (void)co_await runtime::sleep_until(executor, executor.now() + kAcceptPause);
  }
}

Task<void> Server::serve_connection(Server* server, std::unique_ptr<runtime::Stream> stream) {
  // An evicted connection remains until its password has been checked.
  const bool is_overloaded = server->connections_.size() >= server->limits_.connections_max + 2 * kConnectingMax;
  if (is_overloaded || server->stopping_.stop_requested()) co_return;
  if (server->connecting_.size() >= kConnectingMax) {
    server->connecting_.begin()->second->end({Reason::kServerBusy, "too many connections have not completed CONNECT"});
    server->connecting_.erase(server->connecting_.begin());
  }
  const uint64_t id = ++server->last_connection_id_;
  Connection connection(*server, std::move(stream));
  server->connections_.emplace(id, &connection);
  server->connecting_.emplace(id, &connection);
  const bool is_connected = co_await connection.connect();
  server->connecting_.erase(id);
  if (is_connected) co_await connection.serve();
  server->connections_.erase(id);
}

Task<void> Server::maintain(Server* server) {
  runtime::Executor& executor = server->environment_.executor;
  while (co_await runtime::sleep_until(executor, executor.now() + kMaintenanceInterval, server->stopping_.token())) {
    server->reporter_.tick();
    for (const auto& [key, connection] : server->clients_) {
      if (!server->backend_.is_valid(connection->login()))
        connection->end({Reason::kNotAuthorized, "the user was removed, the password has changed, or the token has expired"});
      if (connection->check_stalled() && server->waiting_for_memory_ > 0)
        connection->end({Reason::kServerBusy, "a large packet stopped arriving while other clients waited for memory"});
    }
    auto& publishers = server->publishers_;
    for (auto next = publishers.begin(); next != publishers.end();) {
      const auto entry = next++;
      CachedPublisher& cached = entry->second;
      if (cached.publisher.use_count() > 1) {
        cached.last_used = executor.now();
      } else if (executor.now() - cached.last_used > kPublisherIdleTimeout ||
                 publishers.size() > server->limits_.connections_max) {
        server->tasks_.spawn(&Server::close_publisher, std::move(cached.publisher));
        publishers.erase(entry);
      }
    }
  }
}

Task<void> Server::close_publisher(std::shared_ptr<Publisher> publisher) { co_await publisher->close(); }

std::shared_ptr<Publisher> Server::publisher_for(const auth::Caller& caller) {
  CachedPublisher& cached = publishers_[caller.is_owner ? "" : caller.cache_key()];
  if (cached.publisher == nullptr)
    cached.publisher = std::make_shared<Publisher>(environment_, mapping_, backend_.access_for(caller));
  cached.last_used = environment_.executor.now();
  return cached.publisher;
}

}  // namespace weir::mqtt
