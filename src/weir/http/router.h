// Gives each request to the handler of its route, after the checks that all handlers want.
//
//   router.add("POST", "/topics/{name}", intake, &Intake::store, {.content_types = kJsonTypes, .body_bytes_max = 4 << 20});
//
// Owner    node; what is added outlives it.
// Rules    - a {name} stands for one part of the path, which is not empty, and is in path_values decoded; the first route that
// fits
//            answers, HEAD as GET
//          - a path that is known under other methods only: 405 with Allow. One that is not known: `otherwise`, or 404
//          - whatever is neither GET nor HEAD passes the guard (else 403), and has one of the route's content types (else 415)
//          - a query that cannot be decoded: 400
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
  // Media types in lower case that a body may have; "" is for a request that names none. A page of another site can make a
  // browser send three without asking us first: text/plain and multipart/form-data are never to be taken, and
  // application/x-www-form-urlencoded (which is also what curl -d says) only where a body that is really a form means nothing.
  std::span<const std::string_view> content_types = {};
  uint64_t body_bytes_max = 64 << 10;
  bool streams_body = false;  // Request::reader
};

class Router final : public Handler {
 public:
  explicit Router(CsrfGuard guard, Handler* otherwise = nullptr);
  ~Router() override;

  template <typename Owner>
  void add(std::string_view method, std::string_view pattern, Owner& owner, runtime::Task<Response> (Owner::*handle)(Request),
           RouteOptions options = {}) {
    add_route(method, pattern, std::make_unique<Member<Owner>>(owner, handle), options);
  }

  runtime::Task<Response> handle(Request request) override;
  BodyRule body_rule(const Request& head) const override;
  // Whether one of the routes answers it, and not `otherwise`.
  bool has_route_for(const Request& head) const;
  // "GET /views/{name}", for tests that ask all of them.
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
  Handler* otherwise_;
  std::vector<std::unique_ptr<Route>> routes_;
};

}  // namespace weir::http
