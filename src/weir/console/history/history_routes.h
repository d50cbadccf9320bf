// GET /api/history (docs/admin-api.md). The node records the history with all permissions, so this route checks the user's.
//
// Owner: UserContext. The references must outlive it.
#pragma once

#include "weir/client/cluster.h"
#include "weir/console/console_user.h"
#include "weir/http/router.h"

namespace weir::console {

class History;

class HistoryRoutes {
 public:
  HistoryRoutes(client::Cluster& cluster, History& history, ConsoleUser user)
      : cluster_(cluster), history_(history), user_(std::move(user)) {}
  void add_routes(http::Router& router) { router.add("GET", "/api/history", *this, &HistoryRoutes::get_history); }

 private:
  runtime::Task<http::Response> get_history(http::Request request);

  client::Cluster& cluster_;
  History& history_;
  const ConsoleUser user_;
};

}  // namespace weir::console
