#include "weir/http/proxied_handler.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "weir/http/csrf_guard.h"
#include "weir/runtime/sim/world.h"

namespace weir::http {
namespace {

struct LastRequest final : Handler {
  runtime::Task<Response> handle(Request request) override {
    last = std::move(request);
    co_return Response();
  }
  BodyRule body_rule(const Request& head) const override { return {.in_pieces = head.path() == "/topics/a"}; }
  Request last;
};

struct ProxiedHandlerTest : testing::Test {
  Response send(std::string target, std::vector<Field> fields, std::string peer = "10.0.0.7") {
    Request request{.method = "POST", .target = std::move(target), .fields = std::move(fields), .body = {}};
    request.peer = {std::move(peer), 4711};
    return world.run(node, proxied.handle(std::move(request)));
  }
  std::string client_of(std::vector<Field> fields, std::string peer = "10.0.0.7") {
    if (send("/", std::move(fields), std::move(peer)).status != 200) return "rejected";
    return fmt::format("{} {}", inner.last.peer.host, inner.last.is_encrypted ? "https" : "http");
  }

  runtime::SimWorld world{1};
  runtime::SimNode& node = world.add_node("server");
  LastRequest inner;
  ProxiedHandler proxied{{.url = PublicUrl::parse("https://tools.example/ops/weir/").value(),
                          .trusted = {IpNetwork::parse("10.0.0.0/29").value_or(IpNetwork())}},
                         inner};
};

// Property: a public URL is normalized to what browsers send. Fails if a default port or capital letters remain in the origin,
// or a path that is unsafe in a header is accepted.
TEST(PublicUrl, is_normalized_or_rejected) {
  const auto parsed = [](std::string_view text) {
    const Result<PublicUrl> url = PublicUrl::parse(text);
    return url ? fmt::format("{} {} {}", url->origin, url->host, url->path) : "invalid";
  };
  EXPECT_EQ(parsed("HTTPS://Tools.Example:443/Weir/"), "https://tools.example tools.example /Weir");
  EXPECT_EQ(parsed("http://tools.example:443"), "http://tools.example:443 tools.example ");
  EXPECT_EQ(parsed("http://[fd00::1]/"), "http://[fd00::1] fd00::1 ");
  for (const char* text : {"tools.example", "ftp://a", "http://", "http://a:0", "http://a:x", "http://u@a", "http://a?x",
                           "http://a//", "http://a/b/../c", "http://a/b;c", "http://a/b?c", "http://a/b c"}) {
    EXPECT_EQ(parsed(text), "invalid") << text;
  }
}

// Property: routes see the same target and body rule with and without the base path, and the base path is known whether the
// proxy strips it or not. Fails if a longer name such as /ops/weirs is cut, or a direct request gets the proxy's cookie path.
TEST_F(ProxiedHandlerTest, removes_the_base_path) {
  const auto seen = [&](std::string target, std::string host) {
    (void)send(std::move(target), {{"Host", std::move(host)}});
    return inner.last.base_path + " " + inner.last.target;
  };
  EXPECT_EQ(seen("/ops/weir/sql?unit=a", "localhost:8080"), "/ops/weir /sql?unit=a");
  EXPECT_EQ(seen("/sql", "tools.example"), "/ops/weir /sql");
  EXPECT_EQ(seen("/sql", "tools.example:8080"), " /sql");
  EXPECT_EQ(seen("/ops/weirs/sql", "localhost"), " /ops/weirs/sql");
  EXPECT_TRUE(proxied.body_rule({.method = "POST", .target = "/ops/weir/topics/a", .fields = {}, .body = {}}).in_pieces);
  const Response redirect = send("/ops/weir?a=1", {});
  EXPECT_EQ(redirect.status, 308);
  ASSERT_EQ(redirect.fields.size(), 1u);
  EXPECT_EQ(redirect.fields[0].value, "/ops/weir/?a=1");
}

// Property: only pages of the public origin pass the CSRF guard. Fails if the proxy's own Host blocks the console, or any other
// origin is let through.
TEST_F(ProxiedHandlerTest, accepts_only_the_public_origin) {
  const auto passes = [&](std::string origin) {
    (void)send("/ops/weir/sql", {{"Host", "upstream"}, {"Origin", std::move(origin)}});
    return CsrfGuard({"tools.example"}).check(inner.last).has_value();
  };
  EXPECT_TRUE(passes("https://tools.example"));
  EXPECT_FALSE(passes("https://tools.example:8443"));
  EXPECT_FALSE(passes("https://other.example"));
}

// Property: the client is the last address that a trusted proxy reports. Fails if a client can choose its address or claim TLS
// by sending the headers itself.
TEST_F(ProxiedHandlerTest, believes_only_trusted_proxies) {
  const Field https{"X-Forwarded-Proto", "https"};
  EXPECT_EQ(client_of({{"X-Forwarded-For", "192.0.2.1"}, https}), "192.0.2.1 https");
  EXPECT_EQ(client_of({{"X-Forwarded-For", "192.0.2.1"}, https}, "::ffff:10.0.0.7"), "192.0.2.1 https");
  EXPECT_EQ(client_of({{"X-Forwarded-For", "192.0.2.1"}, https}, "10.0.0.8"), "10.0.0.8 http");
  EXPECT_EQ(client_of({{"X-Forwarded-For", "junk, 127.0.0.1"}, {"x-forwarded-for", "192.0.2.1:5000, 10.0.0.1"}}),
            "192.0.2.1 http");
  EXPECT_EQ(client_of({{"X-Forwarded-Proto", "https, http"}}), "10.0.0.7 http");
  EXPECT_EQ(client_of({{"X-Forwarded-For", "unknown"}}), "rejected");
}

}  // namespace
}  // namespace weir::http
