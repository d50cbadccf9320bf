#include "weir/http/router.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/runtime/manual_executor.h"

namespace weir::http {
namespace {

using testing::HasSubstr;

constexpr std::string_view kJson[] = {"application/json"};

struct Shop {
  Task<Response> list(Request request) { co_return Response{.fields = {}, .body = "list"}; }
  Task<Response> show(Request request) {
    const std::string* const limit = request.parameter("limit");
    co_return Response{.fields = {}, .body = "show " + request.path_value("name") + (limit == nullptr ? "" : " " + *limit)};
  }
  Task<Response> store(Request request) { co_return Response{.fields = {}, .body = "store " + request.body}; }
};

struct FallbackHandler final : Handler {
  Task<Response> handle(Request request) override { co_return Response{.fields = {}, .body = "otherwise"}; }
};

struct RouterTest : testing::Test {
  RouterTest() {
    router.add("GET", "/views", shop, &Shop::list);
    router.add("GET", "/views/{name}", shop, &Shop::show);
    router.add("POST", "/views/{name}", shop, &Shop::store, {.content_types = kJson, .body_bytes_max = 10});
  }
  static Request request(std::string method, std::string target, std::vector<Field> fields = {}) {
    Request made{.method = std::move(method), .target = std::move(target), .fields = std::move(fields), .body = "{}"};
    made.local = {"192.0.2.7", 8080};
    return made;
  }
  // "200 body"
  std::string ask(Request request) {
    const Response response = executor.run(router.handle(std::move(request)));
    std::string text = fmt::format("{} {}", response.status, response.body);
    if (const std::string* const allow = find_field(response.fields, "allow")) text += "Allow: " + *allow;
    return text;
  }
  std::string post(std::vector<Field> fields) {
    fields.push_back({"Content-Type", "application/json; charset=utf-8"});
    return ask(request("POST", "/views/a", std::move(fields)));
  }

  runtime::ManualExecutor executor;
  Shop shop;
  Router router{CsrfGuard({"weir.example"})};
};

// Property: the matching route handles a request, its {names} receive decoded path segments, and an unknown path is distinguished
// from an unsupported method.
TEST_F(RouterTest, routes) {
  EXPECT_EQ(ask(request("GET", "/views")), "200 list");
  EXPECT_EQ(ask(request("HEAD", "/views?x=1")), "200 list");
  EXPECT_EQ(ask(request("GET", "/views/a%2Fb%20c?limit=5")), "200 show a/b c 5");
  EXPECT_THAT(ask(request("GET", "/views/")), HasSubstr("404"));
  EXPECT_THAT(ask(request("GET", "/views/a/b")), HasSubstr("404"));
  EXPECT_THAT(ask(request("GET", "/views/%")), HasSubstr("404"));
  EXPECT_THAT(ask(request("GET", "/views/a?x=%")), HasSubstr("400"));
  EXPECT_THAT(ask(request("DELETE", "/views/a", {{"Host", "localhost:8080"}})), HasSubstr("405"));
  EXPECT_THAT(ask(request("DELETE", "/views/a", {{"Host", "localhost:8080"}})), HasSubstr("Allow: GET, HEAD, POST"));
}

// Property: a request that matches no route goes to the fallback handler.
TEST_F(RouterTest, unmatched_requests_go_to_the_fallback) {
  FallbackHandler fallback;
  Router with{CsrfGuard(), &fallback};
  with.add("GET", "/views", shop, &Shop::list);
  EXPECT_EQ(executor.run(with.handle(request("GET", "/metrics"))).body, "otherwise");
  EXPECT_EQ(executor.run(with.handle(request("GET", "/views"))).body, "list");
}

// Property: a request that changes state is accepted only for this node's host names and from its own origin. Fails if any web
// page that a user visits can write to the node.
TEST_F(RouterTest, rejects_cross_site_requests) {
  for (const char* host : {"localhost:8080", "LOCALHOST:8080", "localhost:18080", "localhost", "127.0.0.1:8080", "[::1]:8080",
                           "192.0.2.7:8080", "weir.example:8080"}) {
    EXPECT_EQ(post({{"Host", host}}), "200 store {}") << host;
    EXPECT_EQ(post({{"Host", host}, {"Origin", fmt::format("http://{}", host)}, {"Sec-Fetch-Site", "same-origin"}}),
              "200 store {}")
        << host;
    EXPECT_THAT(post({{"Host", host}, {"Origin", "http://evil.example"}}), HasSubstr("403")) << host;
  }
  for (const char* host :
       {"evil.example:8080", "192.0.2.8:8080", "", "localhost:8080.evil.example", "localhost.evil.example:8080", "a b"}) {
    EXPECT_THAT(post({{"Host", host}}), HasSubstr("403")) << host;
  }
  EXPECT_THAT(post({}), HasSubstr("403"));
  for (const char* origin : {"null", "http://localhost:3000", "http://localhost", "http://localhost:8080.evil.example", ""}) {
    EXPECT_THAT(post({{"Host", "localhost:8080"}, {"Origin", origin}}), HasSubstr("403")) << origin;
  }
  EXPECT_THAT(post({{"Host", "localhost:8080"}, {"Sec-Fetch-Site", "cross-site"}}), HasSubstr("403"));
}

// Property: a form from an old browser, which sends no Origin, is rejected because of its content type.
TEST_F(RouterTest, content_types) {
  for (const char* type : {"text/plain", "application/x-www-form-urlencoded", "multipart/form-data; boundary=x", ""}) {
    EXPECT_THAT(ask(request("POST", "/views/a", {{"Host", "localhost:8080"}, {"Content-Type", type}})), HasSubstr("415")) << type;
  }
  EXPECT_THAT(ask(request("POST", "/views/a", {{"Host", "localhost:8080"}})), HasSubstr("415"));
}

// Property: each route has its own body size limit.
TEST_F(RouterTest, body_bounds) {
  EXPECT_EQ(router.body_rule(request("POST", "/views/a")).bytes_max, 10u);
  EXPECT_EQ(router.body_rule(request("POST", "/nowhere")).bytes_max, RouteOptions().body_bytes_max);
}

}  // namespace
}  // namespace weir::http
