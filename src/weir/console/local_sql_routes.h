// The SQL routes, served by an engine in this process.
#pragma once

#include "weir/console/query/query_routes.h"
#include "weir/console/sql_routes.h"
#include "weir/console/view_routes.h"

namespace weir::console {

class LocalSqlRoutes final : public SqlRoutes {
 public:
  // `env` and `engine` must outlive the routes.
  LocalSqlRoutes(runtime::Environment& env, EngineAccess& engine) : view_routes_(engine), query_routes_(env, engine) {}

  void add_routes(http::Router& router) override {
    view_routes_.add_routes(router);
    query_routes_.add_routes(router);
  }
  Task<void> close() override { return query_routes_.close(); }

 private:
  ViewRoutes view_routes_;
  QueryRoutes query_routes_;
};

}  // namespace weir::console
