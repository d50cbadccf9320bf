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

#include "weir/console/console_user.h"
#include "weir/console/firing_routes.h"
#include "weir/console/lists/node_sampler.h"
#include "weir/console/live/live.h"
#include "weir/console/sql_routes.h"
#include "weir/console/topic/topic_routes.h"

namespace weir::console {

class Console {
 public:
  Console(runtime::Environment& env, client::Cluster& cluster, EngineReader& engine, SqlRoutes& sql, NodeSampler& sampler,
          ConsoleUser user);

  void add_routes(http::Router& router);
  Task<void> close();

 private:
  Task<http::Response> about(http::Request request);
  static Task<void> publish_samples(Console* self);

  NodeSampler& sampler_;
  const ConsoleUser user_;
  Lists lists_;
  SqlRoutes& sql_;
  FiringRoutes firing_routes_;
  TopicRoutes topic_routes_;
  Live live_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::console
