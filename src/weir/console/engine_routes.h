// The routes that read the engine's objects. Each class has one source file.
#pragma once

#include <vector>

#include "weir/client/cluster.h"
#include "weir/console/engine_reader.h"
#include "weir/console/record_budget.h"
#include "weir/http/router.h"

namespace weir::console {

// --- alert_routes.cc ---
// GET /api/alerts, /api/alerts/NAME, /api/active-firings and /api/dashboards/NAME/annotations: docs/http.md, "Alerts".
//
// Owner: Console. The engine must outlive it.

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

// --- dashboard_routes.cc ---
// The routes that list dashboards, return their definitions and source records, preview them, and write the alerts of their
// panels (docs/http.md, "Dashboards").
//
// Owner: Console. `engine` must outlive it.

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

// --- firing_routes.cc ---
// GET /api/firings and /api/firings/ID: docs/http.md, "Firings".
//
// Owner: Console. The references must outlive it.

class FiringRoutes {
 public:
  static constexpr size_t kFiringsDefault = 100;
  static constexpr size_t kFiringsMax = 1'000'000;

  FiringRoutes(EngineReader& engine, client::Cluster& cluster, RecordBudget& budget)
      : engine_(engine), cluster_(cluster), budget_(budget) {}
  void add_routes(http::Router& router);

 private:
  Task<http::Response> list(http::Request request);
  Task<http::Response> get(http::Request request);

  EngineReader& engine_;
  client::Cluster& cluster_;
  RecordBudget& budget_;
};

// --- job_routes.cc ---
// GET /api/jobs: docs/http.md, "Jobs".
//
// Owner: Console. The engine must outlive it.

class JobRoutes {
 public:
  explicit JobRoutes(EngineReader& engine) : engine_(engine) {}
  void add_routes(http::Router& router);

 private:
  Task<http::Response> list(http::Request request);

  EngineReader& engine_;
};

// The rows of the live list ~jobs.
engine::ViewRows rows_of_jobs(const engine::JobSummaries& summaries);

}  // namespace weir::console
