// GET /api/alerts, /api/alerts/NAME, /api/active-firings and /api/dashboards/NAME/annotations: docs/http.md, "Alerts".
//
// Owner: Console. The engine must outlive it.
#pragma once

#include "weir/console/engine_reader.h"
#include "weir/http/router.h"

namespace weir::console {

class AlertRoutes {
 public:
  explicit AlertRoutes(EngineReader& engine) : engine_(engine) {}
  void add_routes(http::Router& router);

 private:
  Task<http::Response> list(http::Request request);
  Task<http::Response> get(http::Request request);
  Task<http::Response> periods(http::Request request);

  EngineReader& engine_;
};

}  // namespace weir::console
