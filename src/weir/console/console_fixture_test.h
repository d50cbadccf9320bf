// A console behind a real HTTP server in the simulator, with a fake engine. Only for this module's tests.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/codec/json.h"
#include "weir/console/console.h"
#include "weir/console/fake_access_control_test.h"
#include "weir/console/fake_engine_test.h"
#include "weir/console/local_sql_routes.h"
#include "weir/console/login/auth_handler.h"
#include "weir/http/fetch.h"
#include "weir/http/server.h"
#include "weir/runtime/sim/world.h"

namespace weir::console {

class FixedNodeInfo final : public NodeInfoSource {
 public:
  NodeInfo node_info() const override { return now; }
  NodeInfo now{.version = "1.2", .node = 1, .cluster = "c", .kafka = "broker:9092", .started = 5};
};

class PlainFront final : public http::Handler {
 public:
  Task<http::Response> handle(http::Request request) override {
    co_return http::Response{.fields = {}, .body = "plain " + request.target};
  }
};

inline constexpr Asset kTestAssets[] = {
    {"/assets/app-1.js", "text/javascript; charset=utf-8", "\"js1\"", "let a = 1", "GZIP", {}},
    {"/index.html", "text/html; charset=utf-8", "\"page1\"", "<!doctype html>", {}, {}},
};

// An identity provider that accepts the listed tokens once its keys have been fetched.
struct FakeProvider final : auth::BearerTokenValidator {
  Result<auth::Bearer> check(std::string_view token) const override {
    if (!has_keys) return fail(ErrorCode::kNotFound);
    const auto found = tokens.find(token);
    return found == tokens.end() ? fail(ErrorCode::kSaslAuthenticationFailed, "invalid token")
                                 : Result<auth::Bearer>(found->second);
  }
  Task<void> refresh_keys() override {
    has_keys = true;
    co_return;
  }
  std::map<std::string, auth::Bearer, std::less<>> tokens;
  bool has_keys = false;
};

// The cluster-wide revocation list. Writes fail unless `is_available`.
struct FakeRevokedLogins final : RevokedLogins {
  bool has(std::string_view login) const override { return known.contains(login); }
  Task<Result<void>> add(std::string login, TimestampMs until) override {
    if (!is_available) co_return fail(ErrorCode::kUnavailable, "no leader");
    known[std::move(login)] = until;
    co_return Result<void>();
  }
  std::map<std::string, TimestampMs, std::less<>> known;
  bool is_available = true;
};

struct SingleUserHandler final : AuthenticatedHandler {
  explicit SingleUserHandler(http::Router& router) : router(router) {}
  Task<http::Response> handle_as(auth::Caller caller, http::Request request) override {
    last = std::move(caller);
    return router.handle(std::move(request));
  }
  http::BodyRule body_rule(const http::Request& head) const override { return router.body_rule(head); }
  http::Router& router;
  auth::Caller last;
};

// Marks requests as received over HTTPS.
struct FakeTls final : http::Handler {
  explicit FakeTls(http::Handler& inner) : inner(inner) {}
  Task<http::Response> handle(http::Request request) override {
    request.is_encrypted = is_on;
    return inner.handle(std::move(request));
  }
  http::BodyRule body_rule(const http::Request& head) const override { return inner.body_rule(head); }
  http::Handler& inner;
  bool is_on = false;
};

struct ConsoleTest : testing::Test {
  ConsoleTest() {
    console.add_routes(router);
    node.spawn(
        [](http::Server* server) -> Task<void> {
          EXPECT_TRUE(co_await server->listen({"", 8080}));
          co_await server->serve();
        },
        &server);
    world.run_for(1ms);
  }
  ~ConsoleTest() override {
    server.request_stop();
    auth_handler.request_stop();
    world.run_for(2s);
    node.spawn(
        [](Console* console, NodeSampler* sampler, client::Cluster* cluster) -> Task<void> {
          co_await console->close();
          co_await sampler->close();
          co_await cluster->shut_down();
        },
        &console, &sampler, &cluster);
    world.run_for(2s);
    EXPECT_EQ(node.tasks(), 0u) << "a task is still running";
  }

  http::Response fetch(http::Request request) {
    const Deadline deadline = Deadline::at(client_environment.executor.now() + 60s);
    auto response = world.run(client_node, http::fetch(client_environment, {"server", 8080}, std::move(request), deadline));
    EXPECT_TRUE(response) << response.error().describe();
    return response ? std::move(*response) : http::Response{};
  }
  http::Response get(const std::string& target, std::vector<http::Field> fields = {}) {
    return fetch({.method = "GET", .target = target, .fields = std::move(fields), .body = ""});
  }

  runtime::SimWorld world{1};
  runtime::SimNode& node = world.add_node("server");
  runtime::SimNode& client_node = world.add_node("visitor");
  runtime::Environment environment = node.environment();
  runtime::Environment client_environment = client_node.environment();
  FakeEngine engine{environment.executor};
  client::Cluster cluster{environment, {.bootstrap = {{"nowhere", 9092}}}};
  FixedNodeInfo node_info;
  PlainFront plain;
  FakeAccessControl access_control;
  NodeSampler sampler{environment, node_info};
  LocalSqlRoutes sql_routes{environment, engine};
  RecordBudget record_budget;
  Console console{environment, cluster, engine, sql_routes, sampler, record_budget, {access_control, {}}};
  http::Router router{http::CsrfGuard({"server"}), &plain};
  SingleUserHandler user_handler{router};
  FakeProvider provider;
  FakeRevokedLogins revoked;
  AuthHandler auth_handler{environment, access_control, http::CsrfGuard({"server"}), user_handler, plain, &provider,
                           &revoked,    kTestAssets};
  FakeTls tls{auth_handler};
  http::Server server{environment, tls};
};

}  // namespace weir::console
