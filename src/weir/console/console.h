// The console: what pages for people, and programs, ask of views, alerts, topics and the node. docs/http.md.
//
//   console = std::make_unique<Console>(environment, cluster, engine, sql, watch, visitor);
//   console->add_routes(router);
//   ...                                     // server.request_stop(), and its serve() returns
//   co_await console->close();
//
// Owner    node; one for each caller, whose rights `cluster` and `engine` keep to. All that it is given outlives it. Shard    the
// HTTP server's and the cluster's.
#pragma once

#include "weir/console/firing_pages.h"
#include "weir/console/lists/node_watch.h"
#include "weir/console/live/live.h"
#include "weir/console/sql_routes.h"
#include "weir/console/topic/topic_pages.h"
#include "weir/console/visitor.h"

namespace weir::console {

class Console {
 public:
  Console(runtime::Environment& env, client::Cluster& cluster, EngineReader& engine, SqlRoutes& sql, NodeWatch& watch,
          Visitor visitor);

  void add_routes(http::Router& router);
  Task<void> close();

 private:
  Task<http::Response> about(http::Request request);
  static Task<void> tell_of_node(Console* self);

  NodeWatch& watch_;
  const Visitor visitor_;
  Lists lists_;
  SqlRoutes& sql_;
  FiringPages firing_pages_;
  TopicPages topic_pages_;
  Live live_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::console
