// Dispatches requests to route handlers after the checks that all routes need.
//
//   router.add("POST", "/topics/{name}", intake, &Intake::store, {.content_types = kJsonTypes, .body_bytes_max = 4 << 20});
//
// - A {name} matches one non-empty path segment and is available, decoded, in path_values. The first matching route wins, and
//   HEAD matches GET routes.
// - A path that exists only for other methods gets 405 with Allow. An unknown path goes to `fallback`, or gets 404.
// - Methods other than GET and HEAD must pass the CsrfGuard (403) and have one of the route's content types (415).
// - A query string that cannot be decoded gets 400.
//
// Owner: the node. The methods, patterns and objects of the added routes outlive the router.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/http/csrf_guard.h"
#include "weir/http/handler.h"

namespace weir::http {

struct RouteOptions {
  // The accepted media types of the body, in lowercase; "" matches a request without Content-Type. A cross-site page can send
  // three types without a CORS preflight. Never accept text/plain or multipart/form-data. Accept
  // application/x-www-form-urlencoded, the default of curl -d, only if a real form body has no effect.
  std::span<const std::string_view> content_types = {};
  uint64_t body_bytes_max = 64 << 10;
  bool streams_body = false;  // the handler reads the body from Request::reader
  bool is_live = false;       // the response continues until the client leaves
};

class Router final : public Handler {
 public:
  explicit Router(CsrfGuard guard, Handler* fallback = nullptr);
  ~Router() override;

  template <typename Owner>
  void add(std::string_view method, std::string_view pattern, Owner& owner, runtime::Task<Response> (Owner::*handle)(Request),
           RouteOptions options = {}) {
    add_route(method, pattern, std::make_unique<Member<Owner>>(owner, handle), options);
  }

  runtime::Task<Response> handle(Request request) override;
  BodyRule body_rule(const Request& head) const override;
  // Returns true if a route, and not `fallback`, handles the request.
  bool has_route_for(const Request& head) const;
  // Returns all routes in the form "GET /views/{name}", for tests.
  std::vector<std::string> routes() const;

 private:
  struct Target {
    virtual ~Target() = default;
    virtual runtime::Task<Response> call(Request request) = 0;
  };
  template <typename Owner>
  struct Member final : Target {
    Member(Owner& owner, runtime::Task<Response> (Owner::*handle)(Request)) : owner(owner), handle(handle) {}
    runtime::Task<Response> call(Request request) override { return (owner.*handle)(std::move(request)); }
    Owner& owner;
    runtime::Task<Response> (Owner::*handle)(Request);
  };
  struct Route;
  struct Match;

  void add_route(std::string_view method, std::string_view pattern, std::unique_ptr<Target> target, RouteOptions options);
  Match match(const Request& request) const;

  CsrfGuard guard_;
  Handler* fallback_;
  std::vector<std::unique_ptr<Route>> routes_;
};

}  // namespace weir::http
