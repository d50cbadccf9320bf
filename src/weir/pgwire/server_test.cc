// Strangers at the door, in the simulator: what they send before they have logged in, or that they send nothing.
#include "weir/pgwire/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/writer.h"
#include "weir/runtime/sim/world.h"

namespace weir::pgwire {
namespace {

using testing::HasSubstr;

constexpr uint16_t kDoorPort = 5433;
constexpr int32_t kAskForTls = 80877103;

// Asks everybody, and lets nobody in.
class ShutDoor final : public Doorkeeper, public SessionBackend, public auth::AccessControl, public auth::Credentials {
 public:
  const auth::AccessControl* access_control() const override { return this; }
  bool can_encrypt() const override { return false; }
  std::unique_ptr<runtime::Stream> encrypt(std::unique_ptr<runtime::Stream> plain) override { return plain; }
  SessionBackend& backend() override { return *this; }
  Task<void> serve_session(Connection*, SessionStart) override {
    ADD_FAILURE() << "a session without a login";
    co_return;
  }
  Task<void> cancel(int32_t, int32_t) override { co_return; }

  bool requires_authentication() const override { return true; }
  const auth::Credentials& credentials() const override { return *this; }
  bool may(const auth::Caller&, auth::Permission, std::string_view) const override { return false; }
  bool may_on_cluster(const auth::Caller&, auth::Permission) const override { return false; }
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

struct Visit {
  Bytes words;
  std::string heard;
  bool is_over = false;
};

Task<void> serve_door(runtime::Environment environment, Doorkeeper* doorkeeper) {
  Server server(environment, *doorkeeper);
  EXPECT_TRUE(co_await server.listen({"", kDoorPort}));
  co_await server.serve();
}

// Says what he has to say, then listens to the end.
Task<void> pay(runtime::Environment environment, std::shared_ptr<Visit> visit) {
  auto stream = co_await environment.network.connect({"db", kDoorPort}, Deadline::never());
  EXPECT_TRUE(stream);
  const ByteView words(visit->words);
  if (!words.empty()) (void)co_await (*stream)->write_all({&words, 1});
  for (;;) {
    std::byte buffer[4096];
    const Result<size_t> count = co_await (*stream)->read_some(buffer);
    if (count.value_or(0) == 0) break;
    visit->heard += as_text(ByteView(buffer).first(*count));
  }
  visit->is_over = true;
}

class Strangers : public testing::Test {
 protected:
  Strangers() : world_(1, quiet()), server_(world_.add_node("db")), them_(world_.add_node("them")) {
    server_.spawn(&serve_door, server_.environment(), &door_);
    world_.run_for(10ms);
  }
  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }
  std::shared_ptr<Visit> visit(Bytes words) {
    auto visit = std::make_shared<Visit>(Visit{.words = std::move(words), .heard = {}});
    them_.spawn(&pay, them_.environment(), visit);
    return visit;
  }

  ShutDoor door_;
  runtime::SimWorld world_;
  runtime::SimNode& server_;
  runtime::SimNode& them_;
};

// Property: from another machine nobody is asked for a password without TLS. Fails when a password can be read on the way.
TEST_F(Strangers, passwords_are_not_taken_in_the_open) {
  const auto one = visit(startup(3 << 16, std::string_view("user\0eve\0\0", 10)));
  ASSERT_TRUE(world_.run_until_true([&] { return one->is_over; }, 5s));
  EXPECT_THAT(one->heard, HasSubstr("28000"));
  EXPECT_THAT(one->heard, HasSubstr("no encryption"));
}

// Property: what comes together with the question for TLS is not taken for a part of what follows. Fails when somebody on the way
// can put his words before those of the client.
TEST_F(Strangers, nothing_comes_before_tls) {
  Bytes words = startup(kAskForTls);
  const Bytes more = startup(3 << 16, std::string_view("user\0eve\0\0", 10));
  words.insert(words.end(), more.begin(), more.end());
  const auto one = visit(std::move(words));
  ASSERT_TRUE(world_.run_until_true([&] { return one->is_over; }, 5s));
  EXPECT_THAT(one->heard, HasSubstr("received unencrypted data after SSL request"));
}

// Property: who says nothing is sent away, after a while or when others want his place. Fails when connections that never log in
// keep users out.
TEST_F(Strangers, silent_ones_go) {
  const auto silent = visit({});
  world_.run_for(Server::kLoginMax - 1s);
  EXPECT_FALSE(silent->is_over);
  world_.run_for(2s);
  EXPECT_TRUE(silent->is_over);

  std::vector<std::shared_ptr<Visit>> crowd;
  for (size_t i = 0; i < Server::kStrangersMax + 5; ++i) crowd.push_back(visit({}));
  world_.run_for(1s);
  EXPECT_EQ(std::ranges::count(crowd, true, [](const auto& one) { return one->is_over; }), 5);
}

}  // namespace
}  // namespace weir::pgwire
