// GET /api/firings and /api/firings/ID: docs/http.md, "Firings".
//
// Owner: Console. The references must outlive it.
#pragma once

#include "weir/client/cluster.h"
#include "weir/console/engine_reader.h"
#include "weir/console/record_budget.h"
#include "weir/http/router.h"

namespace weir::console {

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

}  // namespace weir::console
