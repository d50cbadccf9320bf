// Tests the claims of SQL object names, which a cluster uses while it has nodes of a release without the shared catalog.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/node/node_run_test.h"
#include "weir/node/tests/engine_life_test.h"

namespace weir {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr std::string_view kMakeTotal = "CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM words";

// The engines of nodes 1 and 2. They share a single broker, which does not affect these tests.
class SqlNamesSim : public testing::Test {
 protected:
  struct Place {
    runtime::SimNode* machine;
    std::unique_ptr<EngineLife> life;
  };

  SqlNamesSim() : world_(1, quiet()), broker_(world_.add_node("broker")) {
    for (const char* const name : {"one", "two"}) places_.push_back({&world_.add_node(name), nullptr});
  }
  void SetUp() override { ASSERT_TRUE(node::start_node(world_, broker_, node::simulated_node(), run_)) << run_.why(); }
  void TearDown() override {
    for (int32_t node = 1; node <= 2; ++node) stop(node);
  }
  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }

  Place& at(int32_t node) { return places_.at(static_cast<size_t>(node - 1)); }
  void start(int32_t node, std::set<BrokerId> nodes = {BrokerId(1), BrokerId(2)}) {
    Place& place = at(node);
    const engine::ClusterMembership home{BrokerId(node), node == 1 ? "localhost:9095" : "localhost:9195", std::move(nodes)};
    place.life = std::make_unique<EngineLife>(place.machine->environment(), home);
    place.machine->spawn(&EngineLife::live, place.life.get());
    ASSERT_TRUE(world_.run_until_true([&] { return place.life->is_open; }, 60s));
  }
  void stop(int32_t node) {
    Place& place = at(node);
    if (place.life == nullptr) return;
    place.life->stop.request_stop();
    EXPECT_TRUE(world_.run_until_true([&] { return place.life->is_over; }, 60s));
    place.life.reset();
  }
  void crash(int32_t node) {
    world_.crash(*at(node).machine);
    at(node).life.reset();
    world_.restart(*at(node).machine);
  }
  std::vector<std::string> ask(int32_t node, std::string_view sql) {
    return answer_of(world_, *at(node).machine, *at(node).life, std::string(sql));
  }
  bool has_topic() {
    return ask(1, "SELECT count(*) FROM topics.__weir_sql_objects").front().find("does not exist") == std::string::npos;
  }

  node::NodeRun run_;
  runtime::SimWorld world_;
  runtime::SimNode& broker_;
  std::vector<Place> places_;
};

// Property: an object belongs to one node, and other nodes name that node for any statement about it. Dropping the object frees
// its name. Fails if a statement reports "does not exist", or a second view with the name is created.
TEST_F(SqlNamesSim, other_nodes_name_the_owner) {
  start(1);
  start(2);
  EXPECT_THAT(ask(1, "CREATE TABLE words (word text)"), ElementsAre("CREATE TABLE"));
  EXPECT_THAT(ask(2, "INSERT INTO words VALUES ('a')"),
              ElementsAre(HasSubstr("table \"words\" belongs to node 1; connect to that node at localhost:9095")));
  EXPECT_THAT(ask(2, "CREATE TABLE words (word text)"), ElementsAre("CREATE TABLE"));
  EXPECT_THAT(ask(2, "INSERT INTO words VALUES ('a')"), ElementsAre("INSERT 0 1"));
  EXPECT_THAT(ask(1, kMakeTotal), ElementsAre("CREATE MATERIALIZED VIEW"));

  const std::string directions = "materialized view \"total\" belongs to node 1; connect to that node at localhost:9095";
  for (const char* const sql : {"SELECT * FROM total", "DROP MATERIALIZED VIEW total", "DESCRIBE total", "SHOW CREATE total",
                                "CREATE SINK out FROM total", "EXPLAIN SELECT * FROM total"}) {
    EXPECT_THAT(ask(2, sql), ElementsAre(HasSubstr(directions))) << sql;
  }
  EXPECT_THAT(ask(2, kMakeTotal), ElementsAre(HasSubstr("\"total\" already exists on node 1 at localhost:9095")));
  EXPECT_THAT(ask(2, "CREATE TABLE total (n int)"), ElementsAre(HasSubstr("already exists on node 1")));
  EXPECT_THAT(ask(2, "SELECT * FROM totally"), ElementsAre("!relation \"totally\" does not exist"));

  EXPECT_THAT(ask(1, "DROP MATERIALIZED VIEW total"), ElementsAre("DROP MATERIALIZED VIEW"));
  EXPECT_THAT(ask(2, kMakeTotal), ElementsAre("CREATE MATERIALIZED VIEW"));
  EXPECT_THAT(ask(1, "SELECT * FROM total"), ElementsAre(HasSubstr("belongs to node 2")));
}

// Property: if two nodes create the same name concurrently, exactly one succeeds and the other keeps no trace of it.
TEST_F(SqlNamesSim, concurrent_creates_have_one_winner) {
  start(1);
  start(2);
  for (const int32_t node : {1, 2}) EXPECT_THAT(ask(node, "CREATE TABLE words (word text)"), ElementsAre("CREATE TABLE"));
  for (int round = 0; round < 10; ++round) {
    std::vector<std::shared_ptr<Question>> questions;
    for (const int32_t node : {1, 2}) {
      questions.push_back(std::make_shared<Question>(Question{std::string(kMakeTotal), {}}));
      at(node).machine->spawn(&EngineLife::put, at(node).life.get(), questions.back());
      world_.run_for(Duration(1ms) * round);
    }
    ASSERT_TRUE(world_.run_until_true([&] { return questions[0]->answer && questions[1]->answer; }, 120s));
    const int32_t winner = lines_of(*questions[0]).front() == "CREATE MATERIALIZED VIEW" ? 1 : 2;
    const int32_t loser = 3 - winner;
    EXPECT_THAT(lines_of(*questions[static_cast<size_t>(winner - 1)]), ElementsAre("CREATE MATERIALIZED VIEW"));
    EXPECT_THAT(lines_of(*questions[static_cast<size_t>(loser - 1)]), ElementsAre(HasSubstr("already exists on node")));
    EXPECT_EQ(at(loser).life->engine.objects().size(), 1U);
    EXPECT_THAT(ask(winner, "DROP MATERIALIZED VIEW total"), ElementsAre("DROP MATERIALIZED VIEW"));
  }
}

// Property: a single node does not publish its names until other nodes join. Fails if the topic exists before that, or the second
// node can reuse a name of the first.
TEST_F(SqlNamesSim, existing_names_are_published_on_join) {
  start(1, {BrokerId(1)});
  EXPECT_THAT(ask(1, "CREATE TABLE words (word text)"), ElementsAre("CREATE TABLE"));
  EXPECT_THAT(ask(1, kMakeTotal), ElementsAre("CREATE MATERIALIZED VIEW"));
  world_.run_for(10s);
  EXPECT_FALSE(has_topic());
  at(1).life->engine.set_membership({BrokerId(1), "localhost:9095", {BrokerId(1), BrokerId(2)}});
  world_.run_for(5s);
  start(2);
  EXPECT_THAT(ask(2, "SELECT * FROM total"), ElementsAre(HasSubstr("belongs to node 1")));
  // Removing a node frees its names.
  at(2).life->engine.set_membership({BrokerId(2), "localhost:9195", {BrokerId(2), BrokerId(3)}});
  EXPECT_THAT(ask(2, "CREATE TABLE words (word text)"), ElementsAre("CREATE TABLE"));
  EXPECT_THAT(ask(2, kMakeTotal), ElementsAre("CREATE MATERIALIZED VIEW"));
}

// Property: a node that crashed during CREATE or DROP reconciles its names on restart. Fails if a name stays reserved without an
// object, or is free although its object exists.
TEST_F(SqlNamesSim, names_after_a_crash) {
  start(1);
  start(2);
  for (const int32_t node : {1, 2}) EXPECT_THAT(ask(node, "CREATE TABLE words (word text)"), ElementsAre("CREATE TABLE"));
  for (int round = 0; round < 30; ++round) {
    const bool was_there = at(1).life->engine.objects().size() == 2;
    const auto question =
        std::make_shared<Question>(Question{was_there ? "DROP MATERIALIZED VIEW total" : std::string(kMakeTotal), {}});
    at(1).machine->spawn(&EngineLife::put, at(1).life.get(), question);
    world_.run_for(Duration(1ms) * (round * 2));
    crash(1);
    start(1);
    world_.run_for(5s);
    const bool is_there = at(1).life->engine.objects().size() == 2;
    EXPECT_THAT(ask(2, "SELECT * FROM total"), ElementsAre(HasSubstr(is_there ? "belongs to node 1" : "does not exist")))
        << round;
  }
}

}  // namespace
}  // namespace weir
