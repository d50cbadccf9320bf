// URLs, proxy options, and the client against a scripted server on the simulator.
#include "weir/http/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/http/outbound_dialer.h"
#include "weir/http/parser.h"
#include "weir/tls/fixture_test.h"

namespace weir::http {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Property: the host and the target stay as written. Fails if Boost's stricter grammar or its port overflow shows.
TEST(HttpUrl, parts) {
  const auto parts = [](std::string_view text) {
    const std::optional<Url> url = Url::parse(text);
    return url ? fmt::format("{} {} {}", url->server.text(), url->authority, url->target) : "invalid";
  };
  EXPECT_EQ(parts("https://My_Host."), "My_Host.:443 My_Host. /");
  EXPECT_EQ(parts("http://a:81?x=[1]|{%}&y=//@ z#f"), "a:81 a:81 /?x=[1]|{%}&y=//@%20z");
  EXPECT_EQ(parts("http://10.0.0.1.example/a/../%2f"), "10.0.0.1.example:80 10.0.0.1.example /a/../%2f");
  EXPECT_EQ(parts("http://[fe80::1%eth0]:1"), "[fe80::1%eth0]:1 [fe80::1%eth0]:1 /");
  EXPECT_EQ(parts("http://[::ffff:1.2.3.4]"), "[::ffff:1.2.3.4]:80 [::ffff:1.2.3.4] /");
  for (const char* text : {"", "a", "a:80", "//a", "http:a", "ftp://a", "http://", "http://:1", "http://a:", "http://a:99999",
                           "http://u@a", "http://@a", "http://a b", "http://a\r\nb", "http://[::1", "http://[/tmp/s]"})
    EXPECT_EQ(parts(text), "invalid") << text;
}

// Property: an exclusion matches whole labels or an address range. Fails if a similar name bypasses the proxy.
TEST(OutboundProxy, exclusions) {
  const OutboundProxy proxy = OutboundProxy::parse("http://p", "Corp.example, .a,*.b,10.0.0.0/8,[::1],").value();
  for (const char* host : {"corp.example", "x.CORP.example.", "a", "x.b", "10.1.2.3", "::1", "/socket"})
    EXPECT_FALSE(proxy.applies_to(host)) << host;
  for (const char* host : {"mycorp.example", "corp.example.x", "11.0.0.1"}) EXPECT_TRUE(proxy.applies_to(host)) << host;
  EXPECT_FALSE(OutboundProxy::parse("http://p")->applies_to("127.0.0.1"));
  EXPECT_FALSE(OutboundProxy::parse("")->applies_to("x"));
  for (const char* entry : {"a:80", "10.0.0.0/33", "a b", "*", "."}) EXPECT_FALSE(OutboundProxy::parse("", entry)) << entry;
}

// Property: an invalid URL is rejected without being quoted. Fails if a part of a password is taken for the port.
TEST(OutboundProxy, invalid_urls) {
  for (const char* url : {"u:123@p", "https://u:123@p", "socks5://u:123@p", "http://u:123#@p", "http://u:123/@p",
                          "http://u:123%@p", "http://p:0"}) {
    const Result<OutboundProxy> proxy = OutboundProxy::parse(url);
    ASSERT_FALSE(proxy) << url;
    EXPECT_THAT(proxy.error().message(), testing::Not(HasSubstr("123")));
  }
}

constexpr const char* kOkReply = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
constexpr const char* kPartialReply = "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nok";

// The server is also a proxy, which serves the other end of a tunnel itself.
struct HttpClientTest : testing::Test {
  struct Reply {
    std::string text = kOkReply;
    bool closes = false;
    std::string later = {};  // sent while the connection is idle
  };

  HttpClientTest() {
    server.spawn(&accept_all, this);
    world.run_for(1s);
    use("http://server");
  }
  ~HttpClientTest() override { world.crash(server); }

  static Task<void> accept_all(HttpClientTest* test) {
    const tls::TestTlsNode secure =
        co_await tls::make_place(test->server.environment(), test->ca.server({"origin"}), test->ca.client());
    const auto listener = co_await secure.env.network.listen({"", 80});
    runtime::TaskGroup sessions(secure.env.executor);
    for (int number = 1;; ++number) {
      auto stream = co_await (*listener)->accept();
      sessions.spawn(&serve, test, std::move(*stream), secure.network.get(), number);
    }
  }

  static Task<void> serve(HttpClientTest* test, std::unique_ptr<runtime::Stream> stream, tls::Network* secure, int number) {
    runtime::Executor& executor = test->server.environment().executor;
    ++test->open;
    for (RequestParser parser(1000, 1000);;) {
      const std::string bytes = co_await tls::read_text(stream.get());
      if (bytes.empty() || bytes.starts_with("error")) break;
      if (!parser.feed(bytes)) {
        (void)co_await tls::send_text(stream.get(), "HTTP/1.1 413 No\r\nContent-Length: 5\r\n\r\nlarge");
        (void)co_await runtime::sleep_until(executor, executor.now() + 60s);
        break;
      }
      if (!parser.is_ready()) continue;
      const Request request = parser.take();
      const std::string* const login = request.field("Proxy-Authorization");
      test->seen.push_back(
          fmt::format("{} {} {}{}", number, request.method, request.target, login == nullptr ? "" : " " + *login));
      const Reply reply = std::exchange(test->next, {});
      (void)co_await tls::send_text(stream.get(), reply.text);
      if (!reply.later.empty()) {
        (void)co_await runtime::sleep_until(executor, executor.now() + 500ms);
        (void)co_await tls::send_text(stream.get(), reply.later);
      }
      if (reply.closes) break;
      if (request.method == "CONNECT") stream = secure->serve(std::move(stream));
    }
    --test->open;
  }

  void use(std::string_view url, std::string_view proxy = "") {
    client = std::make_unique<Client>(env, Url::parse(url).value_or(Url()),
                                      ClientOptions{&outbound, OutboundProxy::parse(proxy).value()});
    EXPECT_TRUE(world.run(node, client->set_up_tls(ca.client())));
  }

  // Returns the body or the error message.
  std::string send(const char* method, Reply reply, std::string body = "", const runtime::StopToken& stop = {}) {
    next = std::move(reply);
    const RequestLimits limits{.deadline = Deadline::at(env.executor.now() + 2s), .response_bytes_max = 100, .stop = stop};
    const Result<Response> response =
        world.run(node, client->send({.method = method, .target = "/", .body = std::move(body)}, limits));
    code = response ? ErrorCode::kNone : response.error().code();
    return response ? response->body : response.error().message();
  }

  tls::TestCa ca;
  Reply next;
  std::vector<std::string> seen;  // each request, after the number of its connection
  int open = 0;
  ErrorCode code = ErrorCode::kNone;
  runtime::SimWorld world{1};
  runtime::SimNode& server = world.add_node("server");
  runtime::SimNode& node = world.add_node("client");
  runtime::Environment env = node.environment();
  OutboundDialer outbound{env, OutboundRules::parse("public").value()};
  std::unique_ptr<Client> client;
};

// Property: responses with any framing share a connection. Fails if the end of one is misjudged.
TEST_F(HttpClientTest, reuses_a_connection) {
  EXPECT_EQ(send("GET", {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n"}), "a");
  EXPECT_EQ(send("DELETE", {"HTTP/1.1 204 No Content\r\n\r\n"}), "");
  EXPECT_EQ(send("HEAD", {"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n"}), "");
  EXPECT_EQ(send("PUT", {std::string("HTTP/1.1 100 Continue\r\n\r\n") + kOkReply}), "ok");
  EXPECT_EQ(send("GET", {"HTTP/1.1 200 OK\r\n\r\nrest", true}), "rest");
  EXPECT_THAT(seen, testing::Each(testing::StartsWith("1 ")));
}

// Property: idle connections are limited in number and time. Fails if closing them needs another request.
TEST_F(HttpClientTest, limits_idle_connections) {
  const auto get = [](Client* from) -> Task<void> { (void)co_await from->send({.method = "GET", .target = "/"}, {}); };
  for (int i = 0; i < 10; ++i) node.spawn(get, client.get());
  world.run_for(1s);
  EXPECT_EQ(seen.size(), 10u);
  EXPECT_EQ(open, int{kIdleConnectionsMax});
  world.run_for(Client::kIdleTimeMax);
  EXPECT_EQ(open, 0);
}

// Property: nothing is sent on a connection that the server closed or wrote to while it was idle. Fails if a PUT is lost there.
TEST_F(HttpClientTest, replaces_a_stale_connection) {
  for (const Reply& reply : {Reply{.closes = true}, Reply{.later = "HTTP/1.1 408"}, Reply{.later = kOkReply}, Reply{}}) {
    EXPECT_EQ(send("PUT", reply), "ok");
    world.run_for(1s);
  }
  EXPECT_THAT(seen, ElementsAre("1 PUT /", "2 PUT /", "3 PUT /", "4 PUT /"));
}

// Property: only a GET without any response on a reused connection is repeated. Fails if a write arrives twice.
TEST_F(HttpClientTest, repeats_only_get) {
  for (const auto& [method, text] : {std::pair("PUT", ""), {"POST", ""}, {"DELETE", ""}, {"GET", kPartialReply}}) {
    seen.clear();
    send("GET", {});
    send(method, {text, true});
    EXPECT_EQ(code, ErrorCode::kConnectionClosed);
    EXPECT_EQ(seen.size(), 2u) << method;
  }
  EXPECT_THAT(send("GET", {"", true}), HasSubstr("closed the connection"));
  send("GET", {});
  EXPECT_EQ(send("GET", {"", true}), "ok");
}

// Property: a connection is dropped unless its exchange was complete. Fails if a request gets the rest of another's response.
TEST_F(HttpClientTest, drops_an_unfinished_connection) {
  runtime::StopSource stop;
  world.at(1s, [&] { stop.request_stop(); });
  send("GET", {""}, "", stop.token());
  EXPECT_EQ(code, ErrorCode::kCancelled);
  send("GET", {kPartialReply});
  EXPECT_EQ(code, ErrorCode::kDeadlineExceeded);
  send("GET", {"HTTP/1.1 200 OK\r\nContent-Length: 101\r\n\r\n"});
  EXPECT_EQ(code, ErrorCode::kOutputTooLarge);
  send("GET", {"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"});
  const MonoTime began = world.now();
  EXPECT_EQ(send("PUT", {}, std::string(16 << 20, 'x')), "large");
  EXPECT_LT(world.now() - began, 1s);
  EXPECT_EQ(send("PUT", {}), "ok");
  EXPECT_THAT(seen, ElementsAre("1 GET /", "2 GET /", "3 GET /", "4 GET /", "6 PUT /"));
}

// Property: a rejected request is the last on its connection. Fails if the next write can cross an unannounced close.
TEST_F(HttpClientTest, drops_a_connection_after_a_rejection) {
  send("GET", {"HTTP/1.1 404 No\r\nContent-Length: 0\r\n\r\n"});
  send("PUT", {"HTTP/1.1 412 No\r\nContent-Length: 0\r\n\r\n"});
  send("PUT", {});
  EXPECT_THAT(seen, ElementsAre("1 GET /", "1 PUT /", "2 PUT /"));
}

// Property: a proxy gets the absolute URL and the decoded credentials. Fails if its connection is kept without its consent.
TEST_F(HttpClientTest, forwards_plain_requests) {
  use("http://origin:81", "http://u:%40@server");
  send("GET", {});
  send("GET", {"HTTP/1.1 200 OK\r\nConnection: keep-alive\r\nContent-Length: 0\r\n\r\n"});
  EXPECT_THAT(send("GET", {"HTTP/1.1 407 No\r\nContent-Length: 0\r\n\r\n"}), HasSubstr("407; check the user"));
  const std::string request = " GET http://origin:81/ Basic dTpA";
  EXPECT_THAT(seen, ElementsAre("1" + request, "2" + request, "2" + request));
}

// Property: https is verified end to end in one tunnel. Fails if the server sees the proxy's credentials.
TEST_F(HttpClientTest, tunnels_https) {
  const Reply established{"HTTP/1.0 200 Connection established\r\n\r\n"};
  use("https://origin", "http://u:%40@server");
  EXPECT_EQ(send("GET", established), "ok");
  EXPECT_EQ(send("PUT", {.closes = true}), "ok");
  EXPECT_THAT(seen, ElementsAre("1 CONNECT origin:443 Basic dTpA", "1 GET /", "1 PUT /"));
  world.run_for(1s);
  EXPECT_EQ(send("PUT", established), "ok");
  use("https://other", "http://server");
  EXPECT_THAT(send("GET", established), HasSubstr("certificate"));
  EXPECT_THAT(send("GET", {"HTTP/1.1 403 No\r\nContent-Length: 999\r\n\r\n", true}),
              HasSubstr("the proxy returned HTTP status 403"));
}

// Property: the outbound rules apply to the server with and without a proxy. Fails if the proxy sees the request.
TEST_F(HttpClientTest, applies_the_outbound_rules) {
  for (const char* proxy : {"", "http://server"}) {
    for (const char* url : {"http://10.9.8.7", "https://10.9.8.7"}) {
      use(url, proxy);
      send("GET", {});
      EXPECT_EQ(code, ErrorCode::kPermissionDenied);
    }
  }
  EXPECT_TRUE(seen.empty());
}

}  // namespace
}  // namespace weir::http
