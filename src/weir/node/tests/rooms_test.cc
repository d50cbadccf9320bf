// Rooms of callers: made when they come, and gone when nobody is in them.
#include "weir/console/rooms.h"

#include <gtest/gtest.h>

#include "weir/node/auth/open_gate.h"
#include "weir/node/sql/http_relay.h"
#include "weir/node/sql/remote_engine.h"
#include "weir/node/sql/sql_supervisor.h"
#include "weir/runtime/sim/world.h"

namespace weir::node {
namespace {

class AskingGate final : public auth::Gate {
 public:
  bool asks() const override { return true; }
  const auth::Credentials& credentials() const override { return open_.credentials(); }
  bool may(const auth::Caller&, auth::Right, std::string_view) const override { return true; }
  bool may_on_cluster(const auth::Caller&, auth::Right) const override { return true; }
  void note_login(const auth::Caller&, std::string_view, bool) const override {}
  void note_change(const auth::Caller&, std::string, std::string, std::string) const override {}

 private:
  OpenGate open_;
};

// All that rooms need, and nothing behind it.
class EmptyHouse final : public console::MeansSource, public console::NodeFactsSource, public http::Handler {
 public:
  explicit EmptyHouse(const runtime::Environment& environment) : no_sql_(environment, nullptr) {}
  console::RoomMeans means_for(const auth::Caller& caller) override {
    asked.push_back(caller.who.name);
    return {.client = {.bootstrap = {{"nowhere", 9092}}},
            .engine = std::make_unique<RemoteEngine>(no_sql_, caller),
            .sql = std::make_unique<HttpRelay>(no_sql_, waiting_, caller)};
  }
  console::NodeFacts facts() const override { return {}; }
  Task<http::Response> handle(http::Request request) override {
    co_return http::Response{.fields = {}, .body = "plain " + request.target};
  }
  std::vector<std::string> asked;

 private:
  SqlSupervisor no_sql_;
  size_t waiting_ = 0;
};

class RoomsTest : public testing::Test {
 protected:
  ~RoomsTest() override {
    machine_.spawn(
        [](console::Rooms* rooms, console::NodeWatch* watch) -> Task<void> {
          co_await rooms->close();
          co_await watch->close();
        },
        &rooms_, &watch_);
    world_.run_for(5s);
    EXPECT_EQ(machine_.tasks(), 0u) << "something did not end";
  }
  http::Response get(const std::string& user, std::string target) {
    auth::Caller caller{.who = {.name = user}, .host = "10.0.0.1"};
    return world_.run(machine_,
                      rooms_.answer(std::move(caller), {.method = "GET", .target = std::move(target), .fields = {}, .body = ""}));
  }

  runtime::SimWorld world_{1};
  runtime::SimNode& machine_ = world_.add_node("node");
  runtime::Environment environment_ = machine_.environment();
  AskingGate gate_;
  EmptyHouse house_{environment_};
  console::NodeWatch watch_{environment_, house_};
  console::Rooms rooms_{{environment_, gate_, house_, watch_, house_, {}}};
};

// Property: a caller comes back to his room, and finds none of another one's. Fails when two share one.
TEST_F(RoomsTest, each_has_his_own) {
  EXPECT_EQ(get("alice", "/x").body, "plain /x");
  EXPECT_EQ(get("bob", "/x").body, "plain /x");
  EXPECT_EQ(get("alice", "/y").body, "plain /y");
  EXPECT_EQ(house_.asked, (std::vector<std::string>{"ANONYMOUS", "alice", "bob"}));  // first the owner's
}

// Property: rooms that nobody is in go, in time and when there are too many; one with an answer that goes on stays.
TEST_F(RoomsTest, empty_ones_go) {
  std::optional<http::Response> live = get("alice", "/api/live?panel=a=~about");
  ASSERT_NE(live->source, nullptr) << live->body;
  for (size_t i = 0; i < console::Rooms::kRoomsMax + 10; ++i) (void)get("user" + std::to_string(i), "/x");
  EXPECT_EQ(rooms_.size(), console::Rooms::kRoomsMax);
  world_.run_for(2 * console::Rooms::kKeptFor);
  EXPECT_EQ(rooms_.size(), 1u);
  live.reset();
  world_.run_for(2 * console::Rooms::kKeptFor);
  EXPECT_EQ(rooms_.size(), 0u);
}

}  // namespace
}  // namespace weir::node
