// The routes that list dashboards, return their definitions and source records, preview them, and write the alerts of their
// panels (docs/http.md, "Dashboards").
//
// Owner: Console. `engine` must outlive it.
#pragma once

#include <vector>

#include "weir/console/engine_reader.h"
#include "weir/http/router.h"

namespace weir::console {

// Reads name, from, to, last, time_zone, utc_offset, var.NAME and null. Errors: kInvalidArgument.
Result<engine::DashboardQuery> dashboard_query_of(const std::vector<http::Field>& parameters);

class DashboardRoutes {
 public:
  explicit DashboardRoutes(EngineReader& engine) : engine_(engine) {}

  void add_routes(http::Router& router);

 private:
  Task<http::Response> get(http::Request request);
  Task<http::Response> preview(http::Request request);
  Task<http::Response> records(http::Request request);
  Task<http::Response> panel_alert(http::Request request);

  EngineReader& engine_;
};

}  // namespace weir::console
