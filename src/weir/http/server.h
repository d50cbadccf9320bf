// An HTTP/1.1 server over the Network seam: keep-alive, bounded requests, one handler for all targets, answers that stream.
//
// Owner    node. Stop by request_stop() and then join the group that runs `serve`.
// Bounds   kConnectionsMax connections at once: a new one takes the place of the one that has been longest without a whole
// request,
//          or with an answer that anybody gets, and is closed at once when there is none. kStreamsMax of them may stream (else
//          503), so that there is room for metrics and health whatever browsers do. kHeaderBytesMax (431), the handler's
//          body_bytes_max and never more than kBodyBytesMax (413), kIdleTimeout for each request to arrive and for each answer,
//          or piece of one, to be taken.
#pragma once

#include <cstddef>
#include <memory>

#include "weir/http/handler.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task_group.h"

namespace weir::runtime {
class ShardPool;
}

namespace weir::http {

class Connection;

class Server {
 public:
  static constexpr size_t kConnectionsMax = 256;
  static constexpr size_t kStreamsMax = 128;
  static constexpr size_t kHeaderBytesMax = 16 * 1024;
  static constexpr Duration kIdleTimeout = 60s;
  // Who sends a request as soon as it has connected, and takes its answer, makes no room before that.
  static constexpr Duration kIdleMin = 1s;

  // `handler` and `environment` outlive the server, and so do the `shards`, if any, which decompress large bodies.
  Server(runtime::Environment& environment, Handler& handler, runtime::ShardPool* shards = nullptr);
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
  static runtime::Task<void> serve_connection(Server* server, std::unique_ptr<runtime::Stream> stream);
  bool make_room();

  runtime::Environment& environment_;
  Handler& handler_;
  runtime::ShardPool* shards_;
  std::unique_ptr<runtime::Listener> listener_;
  runtime::TaskGroup connections_;
  IntrusiveList<Connection> open_;
  size_t streams_ = 0;
  bool stopping_ = false;
};

}  // namespace weir::http
