// POST /api/query, whose rows come as they are found, and POST /api/describe: docs/http.md, "Queries".
//
// Owner    Console. `engine` outlives it. close() before it goes, after the HTTP server has stopped.
// Holds    a query ends soon after its client has gone, read to the end or not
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
  runtime::TaskGroup closing_;  // cursors whose clients went
};

}  // namespace weir::console
