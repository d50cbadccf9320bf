// The routes of SQL, served by an engine in this process.
#pragma once

#include "weir/console/query/query_pages.h"
#include "weir/console/sql_routes.h"
#include "weir/console/view_pages.h"

namespace weir::console {

class LocalSqlRoutes final : public SqlRoutes {
 public:
  // Both outlive the routes.
  LocalSqlRoutes(runtime::Environment& env, EngineAccess& engine) : view_pages_(engine), query_pages_(env, engine) {}

  void add_routes(http::Router& router) override {
    view_pages_.add_routes(router);
    query_pages_.add_routes(router);
  }
  Task<void> close() override { return query_pages_.close(); }

 private:
  ViewPages view_pages_;
  QueryPages query_pages_;
};

}  // namespace weir::console
