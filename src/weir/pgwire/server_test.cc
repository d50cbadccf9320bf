// Unauthenticated clients against a server in the simulator.
#include "weir/pgwire/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/writer.h"
#include "weir/runtime/sim/world.h"

namespace weir::pgwire {
namespace {

using testing::HasSubstr;

constexpr uint16_t kServerPort = 5433;
constexpr int32_t kSslRequestCode = 80877103;

// Requires authentication and has no users.
class DenyingContext final : public ServerContext, public SessionRunner, public auth::AccessControl, public auth::Credentials {
 public:
  const auth::AccessControl* access_control() const override { return this; }
  bool can_encrypt() const override { return false; }
  std::unique_ptr<runtime::Stream> encrypt(std::unique_ptr<runtime::Stream> plain) override { return plain; }
  SessionRunner& session_runner() override { return *this; }
  Task<void> serve_session(Connection*, SessionStart) override {
    ADD_FAILURE() << "a session without a login";
    co_return;
  }
  Task<void> cancel(int32_t, int32_t) override { co_return; }

  bool requires_authentication() const override { return true; }
  const auth::Credentials& credentials() const override { return *this; }
  bool is_allowed(const auth::Caller&, auth::Permission, std::string_view) const override { return false; }
  bool is_allowed_on_cluster(const auth::Caller&, auth::Permission) const override { return false; }
  void audit_login(const auth::Caller&, std::string_view, bool) const override {}
  void audit_change(const auth::Caller&, std::string, std::string, std::string) const override {}

  std::optional<auth::ScramKeys> scram_keys(auth::Hash, std::string_view) const override { return std::nullopt; }
  std::optional<auth::Secret> plain_password(std::string_view) const override { return std::nullopt; }
  Bytes server_secret() const override { return to_bytes("secret"); }
};

Bytes startup(int32_t code, std::string_view fields = {}) {
  Writer out;
  out.i32(static_cast<int32_t>(fields.size() + 8));
  out.i32(code);
  out.bytes(as_bytes(fields));
  return std::move(out).take();
}

struct Exchange {
  Bytes request;
  std::string response;
  bool is_closed = false;
};

Task<void> run_server(runtime::Environment environment, ServerContext* context) {
  Server server(environment, *context);
  EXPECT_TRUE(co_await server.listen({"", kServerPort}));
  co_await server.serve();
}

// Sends the request, then reads until the server closes the connection.
Task<void> run_client(runtime::Environment environment, std::shared_ptr<Exchange> exchange) {
  auto stream = co_await environment.network.connect({"db", kServerPort}, Deadline::never());
  EXPECT_TRUE(stream);
  const ByteView request(exchange->request);
  if (!request.empty()) (void)co_await (*stream)->write_all({&request, 1});
  for (;;) {
    std::byte buffer[4096];
    const Result<size_t> count = co_await (*stream)->read_some(buffer);
    if (count.value_or(0) == 0) break;
    exchange->response += as_text(ByteView(buffer).first(*count));
  }
  exchange->is_closed = true;
}

class PgStartup : public testing::Test {
 protected:
  PgStartup() : world_(1, quiet()), server_(world_.add_node("db")), clients_(world_.add_node("them")) {
    server_.spawn(&run_server, server_.environment(), &context_);
    world_.run_for(10ms);
  }
  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }
  std::shared_ptr<Exchange> exchange(Bytes request) {
    auto exchange = std::make_shared<Exchange>(Exchange{.request = std::move(request), .response = {}});
    clients_.spawn(&run_client, clients_.environment(), exchange);
    return exchange;
  }

  DenyingContext context_;
  runtime::SimWorld world_;
  runtime::SimNode& server_;
  runtime::SimNode& clients_;
};

// Property: a remote client is never asked for a password without TLS. Fails if a password could be sent unencrypted.
TEST_F(PgStartup, remote_passwords_require_tls) {
  const auto one = exchange(startup(3 << 16, std::string_view("user\0eve\0\0", 10)));
  ASSERT_TRUE(world_.run_until_true([&] { return one->is_closed; }, 5s));
  EXPECT_THAT(one->response, HasSubstr("28000"));
  EXPECT_THAT(one->response, HasSubstr("no encryption"));
}

// Property: data sent together with an SSLRequest is rejected. Fails if a man in the middle can inject messages ahead of the
// client's.
TEST_F(PgStartup, rejects_data_sent_with_the_ssl_request) {
  Bytes request = startup(kSslRequestCode);
  const Bytes more = startup(3 << 16, std::string_view("user\0eve\0\0", 10));
  request.insert(request.end(), more.begin(), more.end());
  const auto one = exchange(std::move(request));
  ASSERT_TRUE(world_.run_until_true([&] { return one->is_closed; }, 5s));
  EXPECT_THAT(one->response, HasSubstr("received unencrypted data after SSL request"));
}

// Property: an idle unauthenticated connection is closed after the timeout, or when too many are open. Fails if such connections
// can lock users out.
TEST_F(PgStartup, closes_idle_unauthenticated_connections) {
  const auto silent = exchange({});
  world_.run_for(Server::kAuthenticationTimeout - 1s);
  EXPECT_FALSE(silent->is_closed);
  world_.run_for(2s);
  EXPECT_TRUE(silent->is_closed);

  std::vector<std::shared_ptr<Exchange>> idle;
  for (size_t i = 0; i < Server::kUnauthenticatedMax + 5; ++i) {
    idle.push_back(exchange({}));
    world_.run_for(1ms);  // the listener's backlog is smaller
  }
  world_.run_for(1s);
  EXPECT_EQ(std::ranges::count(idle, true, [](const auto& one) { return one->is_closed; }), 5);
}

}  // namespace
}  // namespace weir::pgwire
