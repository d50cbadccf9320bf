// HTTP authentication.
#include "weir/base/text.h"
#include "weir/console/console_fixture_test.h"

namespace weir::console {
namespace {

using testing::HasSubstr;

struct AuthHandlerTest : ConsoleTest {
  AuthHandlerTest() {
    access_control.is_enabled = true;
    access_control.passwords = {{"alice", "p:w"}};
    tls.is_on = true;
  }

  static http::Field basic(std::string_view user_and_password) {
    return {"Authorization", "Basic " + base64_encode(as_bytes(user_and_password))};
  }
  http::Response log_in(std::string body, std::vector<http::Field> fields = {}) {
    fields.push_back({"Content-Type", "application/json"});
    return fetch({.method = "POST", .target = "/api/login", .fields = std::move(fields), .body = std::move(body)});
  }
  // Logs in and returns the headers that a browser then sends.
  std::vector<http::Field> log_in_browser() {
    const http::Response in = log_in(kAlice, {{"Weir-Login", ""}});
    EXPECT_EQ(in.status, 200) << in.body;
    const std::string* const cookie = http::find_field(in.fields, "Set-Cookie");
    const auto parsed = codec::parse_json(in.body);
    if (cookie == nullptr || !parsed || parsed->field("key") == nullptr) return {};
    EXPECT_THAT(*cookie, HasSubstr("; HttpOnly; SameSite=Strict; Secure"));
    EXPECT_EQ(parsed->field("token"), nullptr) << "a script could steal the whole credential";
    return {{"Cookie", "other=1; " + cookie->substr(0, cookie->find(';'))}, {"Weir-Login", parsed->field("key")->text}};
  }

  static constexpr const char* kAlice = R"({"user":"alice","password":"p:w"})";
};

// Property: without credentials, only the login page and the health checks are served. Fails if any other route responds.
TEST_F(AuthHandlerTest, rejects_unauthenticated_requests) {
  EXPECT_EQ(get("/healthz").body, "plain /healthz");
  EXPECT_EQ(get("/", {{"Accept", "text/html"}}).body, "<!doctype html>");
  EXPECT_EQ(get("/").status, 401);
  for (const std::string& route : router.routes()) {
    const size_t space = route.find(' ');
    const http::Response response =
        fetch({.method = route.substr(0, space), .target = route.substr(space + 1), .fields = {}, .body = "x"});
    EXPECT_EQ(response.status, 401) << route;
    EXPECT_NE(http::find_field(response.fields, "WWW-Authenticate"), nullptr) << route;
  }
  EXPECT_EQ(get("/metrics").status, 401);
  EXPECT_EQ(get("/nowhere").status, 401);
  EXPECT_EQ(get("/views", {{"Weir-Login", ""}}).status, 401);
}

// Property: Basic credentials authenticate their user. Fails if a wrong password is accepted, or if the response reveals whether
// the user exists.
TEST_F(AuthHandlerTest, basic) {
  EXPECT_EQ(get("/views", {basic("alice:p:w")}).status, 200);
  EXPECT_EQ(user_handler.last.principal.text(), "User:alice");
  EXPECT_FALSE(user_handler.last.is_owner);
  const http::Response wrong = get("/views", {basic("alice:no")});
  const http::Response unknown = get("/views", {basic("bob:no")});
  EXPECT_EQ(wrong.status, 401);
  EXPECT_EQ(wrong.body, unknown.body);
  EXPECT_EQ(get("/views", {basic("alice")}).status, 401);
  EXPECT_EQ(get("/views", {{"Authorization", "Basic ?"}}).status, 401);
  EXPECT_EQ(get("/views", {{"Authorization", "Digest x"}}).status, 401);
}

// Property: the delay grows with each failure, up to a limit, and the correct password is never delayed.
TEST_F(AuthHandlerTest, delays_failed_logins) {
  const auto time_of = [&](std::string_view login) {
    const MonoTime began = world.now();
    (void)get("/views", {basic(login)});
    return world.now() - began;
  };
  Duration before{0};
  for (int i = 0; i < 5; ++i) {
    const Duration took = time_of("alice:no");
    EXPECT_GE(took, before + PasswordVerifier::kDelayMin / 2);
    before = took;
  }
  for (int i = 0; i < 5; ++i) (void)time_of("alice:no");
  EXPECT_LT(time_of("alice:no"), PasswordVerifier::kDelayMax + Duration(1s));
  EXPECT_LT(time_of("alice:p:w"), PasswordVerifier::kDelayMin);
}

// Property: failures from one address do not affect other addresses. Fails if a few attackers can lock everyone out.
TEST_F(AuthHandlerTest, limits_failures_per_address) {
  runtime::SimNode& guesser = world.add_node("guesser");
  for (size_t i = 0; i < 100; ++i) {
    guesser.spawn(
        [](runtime::Environment env, http::Field login) -> Task<void> {
          http::Request request{.method = "GET", .target = "/views", .fields = {std::move(login)}, .body = ""};
          (void)co_await http::fetch(env, {"server", 8080}, std::move(request), Deadline::never());
        },
        guesser.environment(), basic("user" + std::to_string(i) + ":no"));
  }
  world.run_for(50ms);
  EXPECT_EQ(get("/views", {basic("alice:p:w")}).status, 200);
}

// Property: a body is read only after authentication, and then in full.
TEST_F(AuthHandlerTest, reads_the_body_only_after_authentication) {
  const std::string sql = "SHOW " + std::string(200'000, 'x');
  const auto post = [&](http::Field login) {
    return fetch(
        {.method = "POST", .target = "/sql", .fields = {std::move(login), {"Content-Type", "application/sql"}}, .body = sql});
  };
  EXPECT_EQ(post(basic("alice:no")).status, 401);
  EXPECT_THAT(post(basic("alice:p:w")).body, HasSubstr(sql));
}

// Property: with authentication off, a foreign host name that resolves to this machine is rejected.
TEST_F(AuthHandlerTest, rejects_foreign_host_names) {
  access_control.is_enabled = false;
  const auto status = [&](std::string path, std::string host) {
    http::Request request{.method = "GET", .target = std::move(path), .fields = {{"Host", std::move(host)}}, .body = ""};
    request.local = request.peer = {"127.0.0.1", 8080};
    return world.run(node, auth_handler.handle(std::move(request))).status;
  };
  EXPECT_EQ(status("/views", "evil.example:8080"), 403);
  EXPECT_EQ(status("/metrics", "evil.example:8080"), 200);
  for (const char* own : {"localhost:8080", "127.0.0.1:8080", "[::1]:8080", "server", "localhost:9999"})
    EXPECT_EQ(status("/views", own), 200) << own;
}

// Property: an old password is rejected immediately after a change, although it was cached.
TEST_F(AuthHandlerTest, a_password_change_takes_effect_immediately) {
  EXPECT_EQ(get("/views", {basic("alice:p:w")}).status, 200);
  access_control.passwords["alice"] = "new";
  EXPECT_EQ(get("/views", {basic("alice:p:w")}).status, 401);
  EXPECT_EQ(get("/views", {basic("alice:new")}).status, 200);
}

// Property: passwords, tokens and cookies from remote clients are rejected without TLS.
TEST_F(AuthHandlerTest, requires_https_for_credentials) {
  const std::vector<http::Field> browser = log_in_browser();
  tls.is_on = false;
  EXPECT_EQ(get("/views", {basic("alice:p:w")}).status, 403);
  EXPECT_EQ(log_in(kAlice).status, 403);
  EXPECT_NE(get("/views", browser).status, 200);
}

// Property: a console session needs both the cookie and the key, identifies its user, and ends at logout. Fails if the cookie
// alone is accepted: browsers send it to every port of the host.
TEST_F(AuthHandlerTest, browser) {
  EXPECT_EQ(log_in(R"({"user":"alice","password":"no"})", {{"Weir-Login", ""}}).status, 401);
  EXPECT_EQ(log_in(R"({"user":"alice"})", {{"Weir-Login", ""}}).status, 400);
  const std::vector<http::Field> both = log_in_browser();
  ASSERT_EQ(both.size(), 2u);
  EXPECT_EQ(get("/views", both).status, 200);
  EXPECT_EQ(user_handler.last.principal.text(), "User:alice");
  EXPECT_EQ(get("/api/login", both).body, "{\"user\":\"alice\",\"sees_node\":false,\"creates\":false}\n");
  EXPECT_EQ(get("/views", {both[0]}).status, 401);
  EXPECT_EQ(get("/views", {both[1]}).status, 401);

  const http::Response out = fetch({.method = "DELETE", .target = "/api/login", .fields = both, .body = ""});
  EXPECT_EQ(out.status, 200) << out.body;
  EXPECT_THAT(*http::find_field(out.fields, "Set-Cookie"), HasSubstr("Max-Age=0"));
  EXPECT_EQ(get("/views", both).status, 401);
  // A Basic challenge would make the browser show its own password prompt.
  for (const http::Field& field : get("/views", both).fields) EXPECT_FALSE(field.value.starts_with("Basic")) << field.value;
}

// Property: a bearer token authenticates without a cookie, until it expires.
TEST_F(AuthHandlerTest, bearer) {
  const http::Response in = log_in(kAlice);
  EXPECT_EQ(http::find_field(in.fields, "Set-Cookie"), nullptr);
  const auto parsed = codec::parse_json(in.body);
  ASSERT_TRUE(parsed && parsed->field("token") != nullptr) << in.body;
  ASSERT_TRUE(parsed->field("expires_at") != nullptr) << in.body;
  const http::Field token{"Authorization", "Bearer " + parsed->field("token")->text};
  EXPECT_EQ(get("/views", {token}).status, 200);
  world.run_for(std::chrono::milliseconds(Tickets::kLifetimeMs));
  EXPECT_EQ(get("/views", {token}).status, 401);
}

// Property: a logout revokes that session on every node, and no other session of the user. Fails if another node still accepts
// it, or if a browser's logout revokes a program's token.
TEST_F(AuthHandlerTest, logout_applies_to_all_nodes) {
  const auto token_of = [&] {
    const auto parsed = codec::parse_json(log_in(kAlice).body);
    return http::Field{"Authorization", "Bearer " + (parsed && parsed->field("token") ? parsed->field("token")->text : "")};
  };
  const http::Field active = token_of();
  const http::Field logged_out = token_of();
  AuthHandler other_node(environment, access_control, http::CsrfGuard({"server"}), user_handler, plain, nullptr, &revoked,
                         kTestAssets);
  const auto at_other_node = [&](const http::Field& login) {
    http::Request request{.method = "GET", .target = "/views", .fields = {login}, .body = "", .is_encrypted = true};
    return world.run(node, other_node.handle(std::move(request))).status;
  };
  const auto log_out = [&] {
    return fetch({.method = "DELETE", .target = "/api/login", .fields = {logged_out}, .body = ""}).status;
  };
  EXPECT_EQ(at_other_node(logged_out), 200);
  EXPECT_EQ(log_out(), 200);
  EXPECT_EQ(at_other_node(logged_out), 401);
  EXPECT_EQ(get("/views", {logged_out}).status, 401);
  EXPECT_EQ(at_other_node(active), 200);
}

// Property: a logout that cannot be replicated takes effect on this node and returns an error.
TEST_F(AuthHandlerTest, reports_a_logout_that_was_not_replicated) {
  const std::vector<http::Field> both = log_in_browser();
  revoked.is_available = false;
  EXPECT_EQ(fetch({.method = "DELETE", .target = "/api/login", .fields = both, .body = ""}).status, 503);
  EXPECT_EQ(get("/views", both).status, 401);
}

// Property: a delegation token's id and HMAC authenticate its owner until it expires, and cannot be exchanged for a longer
// session.
TEST_F(AuthHandlerTest, delegation_tokens) {
  access_control.tokens.emplace("id", auth::TokenLogin{.owner = {.name = "alice", .by_token = true},
                                                       .password = auth::Secret("hmac"),
                                                       .expires_at = environment.clock.wall_ms() + 60'000});
  EXPECT_EQ(get("/views", {basic("id:hmac")}).status, 200);
  EXPECT_EQ(user_handler.last.principal.text(), "User:alice");
  EXPECT_EQ(get("/views", {basic("id:other")}).status, 401);
  EXPECT_EQ(log_in(R"({"user":"id","password":"hmac"})").status, 400);
  world.run_for(61s);
  EXPECT_EQ(get("/views", {basic("id:hmac")}).status, 401);
}

// Property: a valid token from the identity provider authenticates its subject until it expires. Other tokens are rejected.
TEST_F(AuthHandlerTest, accepts_identity_provider_tokens) {
  provider.tokens = {{"a.b.c", {.user = "carol", .expires_at = environment.clock.wall_ms() + 60'000}}};
  const auto with = [](const char* token) { return std::vector<http::Field>{{"Authorization", std::string("Bearer ") + token}}; };
  EXPECT_EQ(get("/views", with("a.b.c")).status, 200);
  EXPECT_EQ(user_handler.last.principal.text(), "User:carol");
  EXPECT_EQ(get("/views", with("a.b.d")).status, 401);
  EXPECT_EQ(get("/views", with("")).status, 401);
  world.run_for(61s);
  EXPECT_EQ(get("/views", with("a.b.c")).status, 401);
}

// Property: the user name "token", with a provider's token as the password, authenticates the token's subject. Without a provider
// it is an ordinary name. Fails if the user stays "token", or if an invalid token is accepted.
TEST_F(AuthHandlerTest, accepts_a_token_as_the_password) {
  provider.tokens = {{"a.b.c", {.user = "carol", .expires_at = environment.clock.wall_ms() + 60'000}}};
  const std::string with_token = R"({"user":"token","password":"a.b.c"})";
  EXPECT_EQ(log_in(with_token).status, 401);
  access_control.identities = &provider;
  EXPECT_EQ(get("/views", {basic("token:a.b.c")}).status, 200);
  EXPECT_EQ(user_handler.last.principal.text(), "User:carol");
  EXPECT_EQ(get("/views", {basic("token:a.b.d")}).status, 401);
  EXPECT_EQ(log_in(R"({"user":"token","password":"a.b.d"})").status, 401);
  const http::Response in = log_in(with_token);
  ASSERT_EQ(in.status, 200) << in.body;
  EXPECT_THAT(in.body, HasSubstr("\"user\":\"carol\""));
  const std::string ticket = codec::parse_json(in.body)->field("token")->text;
  EXPECT_EQ(get("/views", {{"Authorization", "Bearer " + ticket}}).status, 200);
  world.run_for(61s);
  EXPECT_EQ(get("/views", {{"Authorization", "Bearer " + ticket}}).status, 401) << "the session ends with the token";
}

// Property: a streamed response ends with its session. Fails if live events reach a deleted user.
TEST_F(AuthHandlerTest, live_stream_ends_with_the_session) {
  std::vector<http::Field> fields = log_in_browser();
  bool is_over = false;
  client_node.spawn(
      [](runtime::Environment* env, std::vector<http::Field> fields, bool* is_over) -> Task<void> {
        const auto response = co_await http::fetch(
            *env, {"server", 8080},
            {.method = "GET", .target = "/api/live?panel=a=~about", .fields = std::move(fields), .body = ""}, Deadline::never());
        *is_over = response && response->status == 200;
      },
      &client_environment, std::move(fields), &is_over);
  world.run_for(10s);
  EXPECT_FALSE(is_over);
  access_control.passwords.erase("alice");
  world.run_for(20s);
  EXPECT_TRUE(is_over);
}

// Property: with authentication off, every caller is the owner.
TEST_F(AuthHandlerTest, treats_every_caller_as_the_owner_without_authentication) {
  access_control.is_enabled = false;
  tls.is_on = false;
  EXPECT_EQ(get("/views").status, 200);
  EXPECT_TRUE(user_handler.last.is_owner);
  EXPECT_EQ(get("/api/login").body, "{\"user\":null,\"sees_node\":true,\"creates\":true}\n");
  EXPECT_EQ(get("/metrics").body, "plain /metrics");
}

}  // namespace
}  // namespace weir::console
