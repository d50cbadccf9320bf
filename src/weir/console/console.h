// The HTTP API behind the web console: routes for views, alerts, topics and the node (docs/http.md).
//
//   console = std::make_unique<Console>(environment, cluster, engine, sql, sampler, record_budget, user);
//   console->add_routes(router);
//   ...                                     // server.request_stop(), and its serve() returns
//   co_await console->close();
//
// Owner: UserContext. There is one per caller, and `cluster` and `engine` enforce that caller's permissions. All constructor
// arguments must outlive it.
//
// Shard: runs on the HTTP server's shard. `cluster` must belong to the same shard.
#pragma once

#include "weir/console/console_user.h"
#include "weir/console/engine_routes.h"
#include "weir/console/lists/node_sampler.h"
#include "weir/console/live/live.h"
#include "weir/console/sql_routes.h"
#include "weir/console/topic/topic_routes.h"

namespace weir::console {

class Console {
 public:
  Console(runtime::Environment& env, client::Cluster& cluster, EngineReader& engine, SqlRoutes& sql, NodeSampler& sampler,
          RecordBudget& record_budget, ConsoleUser user);

  void add_routes(http::Router& router);
  Task<void> close();

 private:
  Task<http::Response> get_node_info(http::Request request);
  static Task<void> publish_samples(Console* self);

  NodeSampler& sampler_;
  const ConsoleUser user_;
  Lists lists_;
  SqlRoutes& sql_;
  AlertRoutes alert_routes_;
  FiringRoutes firing_routes_;
  JobRoutes job_routes_;
  TopicRoutes topic_routes_;
  DashboardRoutes dashboard_routes_;
  Live live_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::console
