// The HTTP routes that the SQL process serves to one user: those of SQL, and the endpoints of copies (docs/endpoints.md).
//
// Owner: a relayed request, or a user's UserContext.
//
// Shard: runs on the session shard.
#pragma once

#include <string_view>
#include <utility>

#include "weir/console/local_sql_routes.h"
#include "weir/node/sql/endpoint_listener.h"

namespace weir::node {

// A page of another site can send a form, so these routes accept none.
template <typename Owner>
void add_endpoint_copy_routes(http::Router& router, Owner& owner, Task<http::Response> (Owner::*handle)(http::Request)) {
  static constexpr std::string_view kTypes[] = {"application/json", "application/octet-stream", ""};
  router.add("GET", "/endpoints/{name}", owner, handle);
  router.add("POST", "/endpoints/{name}", owner, handle,
             {.content_types = kTypes, .body_bytes_max = endpoints::Handler::kBodyBytesMax});
}

class SqlProcessRoutes final : public console::SqlRoutes {
 public:
  // The first three arguments outlive the routes.
  SqlProcessRoutes(runtime::Environment& environment, console::EngineAccess& engine, EndpointListener& endpoints,
                   auth::Caller user)
      : sql_(environment, engine), endpoints_(endpoints), user_(std::move(user)) {}

  void add_routes(http::Router& router) override {
    sql_.add_routes(router);
    add_endpoint_copy_routes(router, *this, &SqlProcessRoutes::call_copy);
  }
  Task<void> close() override { return sql_.close(); }

 private:
  Task<http::Response> call_copy(http::Request request) {
    std::string name = request.path_values.front().value;
    return endpoints_.handler().handle_copy(user_, std::move(name), std::move(request));
  }

  console::LocalSqlRoutes sql_;
  EndpointListener& endpoints_;
  const auth::Caller user_;
};

}  // namespace weir::node
