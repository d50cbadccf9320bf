// User contexts are created on first use and evicted when idle.
#include "weir/console/user_context_cache.h"

#include <gtest/gtest.h>

#include "weir/console/history/history.h"
#include "weir/console/stored_state.h"
#include "weir/node/auth/allow_all.h"
#include "weir/node/sql/http_relay.h"
#include "weir/node/sql/remote_engine.h"
#include "weir/node/sql/sql_supervisor.h"
#include "weir/runtime/sim/world.h"

namespace weir::node {
namespace {

class AuthenticatingAccessControl final : public auth::AccessControl {
 public:
  bool requires_authentication() const override { return true; }
  const auth::Credentials& credentials() const override { return open_.credentials(); }
  bool is_allowed(const auth::Caller&, auth::Permission, std::string_view) const override { return true; }
  bool is_allowed_on_cluster(const auth::Caller&, auth::Permission) const override { return true; }
  void audit_login(const auth::Caller&, std::string_view, bool) const override {}
  void audit_change(const auth::Caller&, std::string, std::string, std::string) const override {}

 private:
  AllowAll open_;
};

// Stubs for everything that a user context needs.
class StubServices final : public console::UserBackendFactory, public console::NodeInfoSource, public http::Handler {
 public:
  explicit StubServices(const runtime::Environment& environment) : no_sql_(environment, nullptr) {}
  console::UserBackends backends_for(const auth::Caller& caller) override {
    asked.push_back(caller.principal.name);
    return {.client = {.bootstrap = {{"nowhere", 9092}}},
            .engine = std::make_unique<RemoteEngine>(no_sql_, caller),
            .sql = std::make_unique<HttpRelay>(no_sql_, waiting_, caller)};
  }
  console::NodeInfo node_info() const override { return {}; }
  Task<http::Response> handle(http::Request request) override {
    co_return http::Response{.fields = {}, .body = "plain " + request.target};
  }
  std::vector<std::string> asked;

 private:
  SqlSupervisor no_sql_;
  size_t waiting_ = 0;
};

class UserContextCacheTest : public testing::Test {
 protected:
  ~UserContextCacheTest() override {
    machine_.spawn(
        [](console::UserContextCache* rooms, console::NodeSampler* watch) -> Task<void> {
          co_await rooms->close();
          co_await watch->close();
        },
        &contexts_, &watch_);
    world_.run_for(5s);
    EXPECT_EQ(machine_.tasks(), 0u) << "something did not end";
  }
  http::Response get(const std::string& user, std::string target) {
    auth::Caller caller{.principal = {.name = user}, .host = "10.0.0.1"};
    return world_.run(machine_, contexts_.handle_as(std::move(caller),
                                                    {.method = "GET", .target = std::move(target), .fields = {}, .body = ""}));
  }

  runtime::SimWorld world_{1};
  runtime::SimNode& machine_ = world_.add_node("node");
  runtime::Environment environment_ = machine_.environment();
  AuthenticatingAccessControl access_control_;
  StubServices services_{environment_};
  console::NodeSampler watch_{environment_, services_};
  console::FileState state_{environment_, "console.json"};
  console::History history_{environment_, ""};
  console::UserContextCache contexts_{{environment_, access_control_, services_, watch_, services_, {}, state_, history_}};
};

// Property: each user gets a separate context, which later requests reuse. Fails if two users share one.
TEST_F(UserContextCacheTest, each_user_has_a_separate_context) {
  EXPECT_EQ(get("alice", "/x").body, "plain /x");
  EXPECT_EQ(get("bob", "/x").body, "plain /x");
  EXPECT_EQ(get("alice", "/y").body, "plain /y");
  EXPECT_EQ(services_.asked, (std::vector<std::string>{"ANONYMOUS", "alice", "bob"}));  // the owner's is created first
}

// Property: idle contexts are evicted after the timeout and at the size limit. A context with a streamed response remains.
TEST_F(UserContextCacheTest, idle_contexts_are_evicted) {
  std::optional<http::Response> live = get("alice", "/api/live?panel=a=~about");
  ASSERT_NE(live->source, nullptr) << live->body;
  for (size_t i = 0; i < console::UserContextCache::kContextsMax + 10; ++i) (void)get("user" + std::to_string(i), "/x");
  EXPECT_EQ(contexts_.size(), console::UserContextCache::kContextsMax);
  world_.run_for(2 * console::UserContextCache::kIdleTimeout);
  EXPECT_EQ(contexts_.size(), 1u);
  live.reset();
  world_.run_for(2 * console::UserContextCache::kIdleTimeout);
  EXPECT_EQ(contexts_.size(), 0u);
}

}  // namespace
}  // namespace weir::node
