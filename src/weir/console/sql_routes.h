// The HTTP routes that take SQL or return unbounded results. They run in the engine's process (local_sql_routes.h); a broker
// relays them.
//
// Owner: UserContext, so there is one per caller. Call close() after the HTTP server has stopped.
#pragma once

#include "weir/http/router.h"

namespace weir::console {

class SqlRoutes {
 public:
  virtual ~SqlRoutes() = default;
  virtual void add_routes(http::Router& router) = 0;
  virtual runtime::Task<void> close() = 0;
};

}  // namespace weir::console
