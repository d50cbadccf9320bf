// GET /api/jobs: docs/http.md, "Jobs".
//
// Owner: Console. The engine must outlive it.
#pragma once

#include "weir/console/engine_reader.h"
#include "weir/http/router.h"

namespace weir::console {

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
