// POST /api/query, which streams rows as they are produced, and POST /api/describe (docs/http.md, "Queries").
//
// Owner: LocalSqlRoutes, which calls close() after the HTTP server has stopped. `engine` must outlive it.
//
// Invariants: a query is closed soon after its client disconnects.
#pragma once

#include "weir/console/engine_access.h"
#include "weir/http/router.h"
#include "weir/runtime/task_group.h"

namespace weir::console {

class QueryRoutes {
 public:
  QueryRoutes(runtime::Environment& env, EngineAccess& engine) : engine_(engine), closing_(env.executor) {}

  void add_routes(http::Router& router);
  Task<void> close();

 private:
  class Feed;

  Task<http::Response> query(http::Request request);
  Task<http::Response> describe(http::Request request);

  EngineAccess& engine_;
  runtime::TaskGroup closing_;  // closes the cursors of disconnected clients
};

}  // namespace weir::console
