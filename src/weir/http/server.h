// An HTTP/1.1 server over the Network seam: keep-alive, bounded requests, one handler for all targets, answers that stream.
//
// Owner    node. Stop by request_stop() and then join the group that runs `serve`.
// Bounds   At `connections_max`, a new connection replaces the one that has been idle longest, or else is one of
//          Limits::kSpareConnections. Above it, every response closes its connection. kHeaderBytesMax (431), the handler's
//          body_bytes_max and never more than kBodyBytesMax (413), kIdleTimeout for each request to arrive and for each answer,
//          or piece of one, to be taken.
#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "weir/http/handler.h"
#include "weir/http/limits.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task_group.h"

namespace weir::runtime {
class ShardPool;
}

namespace weir::http {

class Connection;

class ConnectionObserver {
 public:
  virtual ~ConnectionObserver() = default;
  // Called when a connection begins or ends.
  virtual void on_connection_count(size_t open) = 0;
};

class Server {
 public:
  // Of all requests that have not reached the handler. Above it, the connection that began its request first is closed.
  static constexpr size_t kPartialBytesMax = 64 << 20;
  static constexpr size_t kHeaderBytesMax = 16 * 1024;
  static constexpr Duration kIdleTimeout = 60s;
  // Who sends a request as soon as it has connected, and takes its answer, makes no room before that while spare
  // connections remain.
  static constexpr Duration kIdleMin = 1s;

  // `handler`, `environment` and `observer` outlive the server, and so do the `shards`, if any, which decompress large bodies.
  Server(runtime::Environment& environment, Handler& handler, runtime::ShardPool* shards = nullptr,
         size_t connections_max = Limits::kBaseConnections, ConnectionObserver* observer = nullptr);
  ~Server();

  // Opens the port. Errors: those of Network::listen.
  runtime::Task<Result<void>> listen(runtime::Endpoint at);
  // The address listened on; the port is the real one when 0 was asked.
  const runtime::Endpoint& local() const;

  // Accepts until stopped; returns when every connection has ended.
  runtime::Task<void> serve();
  // Closes the listener and every connection.
  void request_stop();

 private:
  friend class Connection;
  using ConnectionsByTime = std::multimap<MonoTime, Connection*>;
  static runtime::Task<void> serve_connection(Server* server, std::unique_ptr<runtime::Stream> stream);
  bool make_room();
  bool is_over_limit() const { return connections_.size() > connections_max_; }

  runtime::Environment& environment_;
  Handler& handler_;
  runtime::ShardPool* shards_;
  const size_t connections_max_;
  ConnectionObserver* observer_;
  ConnectionsByTime idle_;
  ConnectionsByTime partial_;  // those that have received part of a request
  size_t partial_bytes_ = 0;
  size_t evicted_ = 0;  // closed connections whose tasks have not ended yet
  std::unique_ptr<runtime::Listener> listener_;
  runtime::TaskGroup connections_;
  IntrusiveList<Connection> open_;
  bool stopping_ = false;
};

}  // namespace weir::http
