// POST /sql, GET /views and GET /views/NAME: docs/http.md, "Views".
//
// Owner: LocalSqlRoutes. `engine` must outlive it.
#pragma once

#include "weir/console/engine_access.h"
#include "weir/http/router.h"

namespace weir::console {

class ViewRoutes {
 public:
  static constexpr size_t kRowsDefault = 1000;
  static constexpr size_t kRowsMax = 1'000'000;

  explicit ViewRoutes(EngineAccess& engine) : engine_(engine) {}
  void add_routes(http::Router& router);

 private:
  Task<http::Response> run_sql(http::Request request);
  Task<http::Response> list(http::Request request);
  Task<http::Response> rows(http::Request request);

  EngineAccess& engine_;
};

// Parses the value of a `limit` parameter. Errors: kInvalidArgument, with the allowed range.
Result<size_t> parse_limit(std::string_view text, size_t maximum);

}  // namespace weir::console
