// The broker's side of the SQL HTTP routes. Each request is forwarded to the SQL process, and the response is streamed back.
//
// Owner: a user's UserContext.
//
// Shard: runs on the broker shard.
//
// Errors: 503 if the process exits before the response begins. If it exits later, the body ends with a line {"error": ...}.
#pragma once

#include "weir/auth/access_control.h"
#include "weir/console/sql_routes.h"

namespace weir::node {

class SqlSupervisor;

class HttpRelay final : public console::SqlRoutes {
 public:
  // The maximum number of requests that may wait for an unresponsive SQL process. Further requests are rejected, so that
  // requests that do not need SQL are still admitted.
  static constexpr size_t kStalledRequestsMax = 64;

  // `waiting` counts the requests of all relays that have no response yet. Both references outlive the relay. With
  // `is_shared`, `caller` stands for every client of a node without users, and only some of those are its owner.
  HttpRelay(SqlSupervisor& supervisor, size_t& waiting, auth::Caller caller, bool is_shared = false)
      : supervisor_(supervisor), waiting_(waiting), caller_(std::move(caller)), is_shared_(is_shared) {}

  void add_routes(http::Router& router) override;
  Task<void> close() override { co_return; }

 private:
  Task<http::Response> list_objects(http::Request request);
  Task<http::Response> relay(http::Request request);
  Task<Result<http::Response>> exchange(http::Request request);

  SqlSupervisor& supervisor_;
  size_t& waiting_;
  const auth::Caller caller_;
  const bool is_shared_;
};

}  // namespace weir::node
