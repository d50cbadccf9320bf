// Tests SQL authorization in the simulator, with ACLs supplied by the test.
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/node/node_run_test.h"
#include "weir/node/tests/engine_life_test.h"

namespace weir {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// ACLs have the form "alice read orders". As in Kafka, read, write and delete imply describe.
class WrittenRules final : public engine::Authorizer {
 public:
  runtime::Task<std::vector<bool>> are_allowed(auth::Caller caller, std::vector<engine::AclCheck> needs) override {
    const bool is_about_use =
        !needs.empty() && needs[0].permission != auth::Permission::kDescribe && needs[0].permission != auth::Permission::kAlter;
    if (is_about_use) {
      for (const std::string& sql : std::exchange(meanwhile, {})) EXPECT_TRUE(co_await engine->execute(sql, "")) << sql;
    }
    std::vector<bool> answers;
    for (const engine::AclCheck& need : needs) answers.push_back(has(caller.principal.name, need));
    co_return answers;
  }
  runtime::Task<std::optional<Uuid>> user_id(auth::Principal user) override {
    const auto found = users.find(user.name);
    co_return found == users.end() ? std::nullopt : std::optional(Uuid{7, found->second});
  }
  runtime::Task<bool> may_alter_cluster(auth::Caller caller) override {
    co_return rules.contains(caller.principal.name + " alter cluster");
  }

  std::set<std::string> rules;
  std::map<std::string, uint64_t> users = {{"alice", 1}, {"bob", 2}, {"eve", 3}};  // a new ID means a recreated user
  engine::Engine* engine = nullptr;
  std::vector<std::string> meanwhile;  // statements that run before the next permission check for a use

 private:
  bool has(const std::string& user, const engine::AclCheck& need) const {
    constexpr std::string_view kVerbs[] = {"describe", "read", "write", "create", "delete", "alter"};
    const auto is_there = [&](std::string_view verb) { return rules.contains(fmt::format("{} {} {}", user, verb, need.name)); };
    if (is_there(kVerbs[static_cast<size_t>(need.permission)])) return true;
    return need.permission == auth::Permission::kDescribe && (is_there("read") || is_there("write") || is_there("delete"));
  }
};

class SqlRightsSim : public testing::Test {
 protected:
  SqlRightsSim() : world_(1, quiet()), broker_(world_.add_node("broker")), machine_(world_.add_node("engine")) {}
  void SetUp() override {
    ASSERT_TRUE(node::start_node(world_, broker_, node::simulated_node(), run_)) << run_.why();
    start();
  }
  void TearDown() override { stop(); }
  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }

  void start() {
    life_ = std::make_unique<EngineLife>(machine_.environment(), std::nullopt, &rules_);
    machine_.spawn(&EngineLife::live, life_.get());
    ASSERT_TRUE(world_.run_until_true([&] { return life_->is_open; }, 60s));
  }
  void stop() {
    life_->stop.request_stop();
    EXPECT_TRUE(world_.run_until_true([&] { return life_->is_over; }, 60s));
    life_.reset();
  }
  // An empty `user` is the owner of the process.
  std::vector<std::string> ask(const std::string& user, std::string sql) {
    const auto question = std::make_shared<Question>(Question{std::move(sql), {}});
    auth::Caller caller = engine::internal_caller();
    if (!user.empty()) caller = {.principal = {.name = user}, .host = "10.0.0.1"};
    machine_.spawn(
        [](EngineLife* life, std::shared_ptr<Question> question, auth::Caller caller) -> runtime::Task<void> {
          question->answer = co_await life->engine.execute(question->sql, "", std::move(caller));
        },
        life_.get(), question, std::move(caller));
    EXPECT_TRUE(world_.run_until_true([&] { return question->answer.has_value(); }, 120s));
    if (!*question->answer) return {"!" + question->answer->error().message()};
    std::vector<std::string> lines = lines_of(*question);
    for (const engine::StatementResult& result : **question->answer) {
      if (!result.text.empty()) lines.push_back(result.text);
    }
    return lines;
  }
  std::string text_of_answer(const std::string& user, const std::string& sql) {
    const auto lines = ask(user, sql);
    return fmt::format("{}", fmt::join(lines, "\n"));
  }
  // Returns the warnings of a statement, then those of the view read by name and of the object list.
  std::string warnings_for(const std::string& user, std::string sql, std::string view) {
    const auto ask_all = [](engine::Engine* engine, auth::Caller who, std::string text,
                            std::string name) -> runtime::Task<std::string> {
      const auto results = co_await engine->execute(std::move(text), "", who);
      if (!results) co_return "!" + results.error().message();
      std::string all = engine::warnings_text(results->back().rows ? results->back().rows->warnings : results->back().warnings);
      const auto rows = co_await engine->read({.view = name, .equals = {}, .order = {}}, who);
      all += "|" + (rows ? engine::warnings_text(rows->warnings) : "!");
      const std::vector<engine::ObjectStatus> objects = co_await engine->objects_for(who);
      for (const engine::ObjectStatus& one : objects) {
        if (one.name == name) all += fmt::format("|{}", fmt::join(one.warnings, "\n"));
      }
      co_return all;
    };
    return world_.run(
        machine_, ask_all(&life_->engine, {.principal = {.name = user}, .host = "10.0.0.1"}, std::move(sql), std::move(view)));
  }
  // Repeats the query until its result equals `line`.
  bool comes_to(const std::string& sql, const std::string& line) {
    for (int i = 0; i < 100; ++i) {
      if (text_of_answer("", sql) == line) return true;
      world_.run_for(100ms);
    }
    return false;
  }
  std::string why_stopped(std::string_view name) {
    for (const engine::ObjectStatus& one : life_->engine.objects()) {
      if (one.name == name) return one.job.failure ? one.job.failure->message() : "";
    }
    return "not there";
  }
  bool stops_for(std::string_view name, std::string_view why) {
    return world_.run_until_true([&] { return why_stopped(name).find(why) != std::string::npos; }, 10s);
  }
  bool goes_on(std::string_view name) {
    return world_.run_until_true([&] { return why_stopped(name).empty(); }, 10s);
  }

  WrittenRules rules_;
  node::NodeRun run_;
  runtime::SimWorld world_;
  runtime::SimNode& broker_;
  runtime::SimNode& machine_;
  std::unique_ptr<EngineLife> life_;
};

constexpr const char* kStatements[] = {
    "SELECT * FROM {}",
    "SELECT 1 WHERE EXISTS (SELECT * FROM {})",
    "SELECT * FROM topics.{}",
    "EXPLAIN SELECT * FROM {}",
    "INSERT INTO {} VALUES (1)",
    "UPDATE {} SET id = 1",
    "DELETE FROM {}",
    "CREATE SOURCE s (id int) WITH (topic = '{}')",
    "CREATE TABLE {} (id int)",
    "CREATE TABLE t (id int) WITH (topic = '{}')",
    "CREATE VIEW v AS SELECT * FROM {}",
    "CREATE MATERIALIZED VIEW {} AS SELECT 1 AS one",
    "CREATE OR REPLACE TABLE {} (id int)",
    "CREATE ALERT a AS SELECT * FROM {}",
    "CREATE SINK k FROM {}",
    "DROP TABLE {}",
    "DROP TABLE {} CASCADE",
    "DROP TABLE IF EXISTS {}",
    "ALTER TABLE {} OWNER TO CURRENT_USER",
    "ALTER TABLE IF EXISTS {} OWNER TO CURRENT_USER",
    "SHOW CREATE {}",
    "DESCRIBE {}",
    "SHOW CREATE SOURCE topics.{}",
    "SELECT '{}'::regclass",
};

// Property: a user without permissions gets the same errors for existing and missing objects, and changes nothing. Fails if a
// statement runs before it is authorized, or reveals a name.
TEST_F(SqlRightsSim, denied_statements_reveal_and_change_nothing) {
  ASSERT_THAT(ask("", "CREATE TABLE wages (id int PRIMARY KEY)"), ElementsAre("CREATE TABLE"));
  ASSERT_THAT(ask("", "INSERT INTO wages VALUES (7)"), ElementsAre("INSERT 0 1"));
  ASSERT_THAT(ask("", "CREATE MATERIALIZED VIEW sum_of_wages AS SELECT count(*) AS n FROM wages"),
              ElementsAre("CREATE MATERIALIZED VIEW"));
  for (const char* const statement : kStatements) {
    const std::string there = text_of_answer("eve", fmt::format(fmt::runtime(statement), "wages"));
    std::string absent = text_of_answer("eve", fmt::format(fmt::runtime(statement), "wagez"));
    for (size_t at = absent.find("wagez"); at != std::string::npos; at = absent.find("wagez")) absent.replace(at, 5, "wages");
    EXPECT_EQ(there, absent) << statement;
    EXPECT_EQ(there.front(), '!') << statement << ": " << there;
    EXPECT_EQ(there.find("sum_of"), std::string::npos) << there;
  }
  EXPECT_EQ(text_of_answer("eve", "SELECT count(*) FROM pg_class WHERE relname LIKE '%wages%'"), "0");
  EXPECT_EQ(text_of_answer("eve", "SELECT current_user"), "eve");
  EXPECT_EQ(life_->engine.objects().size(), 2U);
  EXPECT_EQ(text_of_answer("", "SELECT id FROM wages"), "7");
}

// Property: permitted statements succeed, and a change that would break an object hidden from its author is rejected without
// naming that object. Fails if a permission is ignored, or an error reveals a table's dependents.
TEST_F(SqlRightsSim, permissions_allow_what_they_grant) {
  rules_.rules = {"alice create orders", "alice write orders", "alice read orders", "alice delete orders", "alice create dear"};
  EXPECT_THAT(ask("alice", "CREATE TABLE orders (id int PRIMARY KEY, price int)"), ElementsAre("CREATE TABLE"));
  EXPECT_THAT(ask("alice", "INSERT INTO orders VALUES (1, 5), (2, 500)"), ElementsAre("INSERT 0 2"));
  EXPECT_THAT(ask("alice", "SELECT id FROM orders WHERE price > 100"), ElementsAre("2"));
  EXPECT_THAT(ask("alice", "CREATE VIEW dear AS SELECT * FROM orders WHERE price > 100"), ElementsAre("CREATE VIEW"));
  EXPECT_THAT(ask("alice", "SELECT id FROM dear"), ElementsAre(HasSubstr("!relation \"dear\" does not exist")));
  rules_.rules.insert("alice read dear");
  EXPECT_THAT(ask("alice", "SELECT id FROM dear"), ElementsAre("2"));
  rules_.rules.insert("bob read dear");
  EXPECT_THAT(ask("bob", "SELECT id FROM dear"),
              ElementsAre(HasSubstr(
                  "!permission denied for \"dear\": User:bob is not authorized to read an underlying topic or object")));
  EXPECT_EQ(text_of_answer("bob", "SHOW CREATE dear").find("orders"), std::string::npos);

  ASSERT_THAT(ask("", "CREATE VIEW hidden AS SELECT id FROM orders"), ElementsAre("CREATE VIEW"));
  rules_.rules.insert("alice delete dear");
  for (const char* const drop :
       {"DROP TABLE orders", "DROP TABLE orders CASCADE", "CREATE OR REPLACE TABLE orders (name text PRIMARY KEY)"}) {
    const std::string answer = text_of_answer("alice", drop);
    EXPECT_THAT(answer, HasSubstr("!")) << drop;
    EXPECT_EQ(answer.find("hidden"), std::string::npos) << answer;
  }
  EXPECT_EQ(life_->engine.objects().size(), 3U);
}

// Property: an object that is dropped or recreated during a statement is reported as missing. Fails if the process crashes, or
// rows are still read or written.
TEST_F(SqlRightsSim, objects_dropped_during_a_statement) {
  for (const char* const right : {"read notes", "write notes", "read total", "write others"})
    rules_.rules.insert(fmt::format("alice {}", right));
  rules_.engine = &life_->engine;
  ASSERT_THAT(ask("", "CREATE TABLE others (id int)"), ElementsAre("CREATE TABLE"));
  const std::string make = "CREATE TABLE notes (id int); CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM notes";
  const std::string drop = "DROP TABLE IF EXISTS notes CASCADE";
  const std::string make_others =
      "CREATE TABLE notes (name text) WITH (topic = 'others'); CREATE ALERT total AS SELECT name FROM notes";
  for (const std::vector<std::string>& meanwhile : {std::vector{drop}, std::vector{drop, make_others}}) {
    for (const char* const statement : {"INSERT INTO notes VALUES (1)", "SELECT * FROM notes", "SELECT * FROM total",
                                        "INSERT INTO others SELECT id FROM notes"}) {
      ASSERT_THAT(ask("", make), ElementsAre("CREATE TABLE", "CREATE MATERIALIZED VIEW"));
      rules_.meanwhile = meanwhile;
      EXPECT_THAT(text_of_answer("alice", statement), HasSubstr("no longer exists")) << statement;
      ASSERT_THAT(ask("", drop), ElementsAre("DROP TABLE"));
    }
  }
}

// Property: the reader of a view learns that rows failed, but sees their values and their topic only with permission to read the
// source. Fails when DESCRIBE on the source is enough, or one way of reading lacks the check.
TEST_F(SqlRightsSim, warnings_quote_records_only_for_their_readers) {
  ask("", "CREATE TABLE orders (word text); CREATE MATERIALIZED VIEW total AS SELECT word::int AS n FROM orders");
  ASSERT_THAT(ask("", "INSERT INTO orders VALUES ('secret'), ('7')"), ElementsAre("INSERT 0 2"));
  ASSERT_TRUE(comes_to("SELECT n FROM total", "7"));
  rules_.rules = {"alice read total", "alice read orders", "bob read total", "bob describe orders"};
  const std::string count = "materialized view \"total\" omitted 1 row because of evaluation errors";
  for (const std::string sql : {"SELECT * FROM total", "SHOW CREATE total", "SHOW VIEWS"}) {
    EXPECT_EQ(warnings_for("bob", sql, "total"), fmt::format("{0}|{0}|{0}", count)) << sql;
    EXPECT_THAT(warnings_for("alice", sql, "total"), testing::ContainsRegex("secret.*orders.*secret.*orders.*secret.*orders"))
        << sql;
  }
}

// Property: a view is paused while its owner lacks a permission, also across a restart. It names the permission, and later
// resumes where it stopped. Fails if it processes records that the owner cannot read, or loses those that arrived meanwhile.
TEST_F(SqlRightsSim, jobs_run_with_their_owners_permissions) {
  ASSERT_THAT(ask("", "CREATE TABLE orders (id int)"), ElementsAre("CREATE TABLE"));
  rules_.rules = {"alice create total", "alice read orders", "alice read total"};
  ASSERT_THAT(ask("alice", "CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM orders"),
              ElementsAre("CREATE MATERIALIZED VIEW"));
  ASSERT_THAT(ask("", "INSERT INTO orders VALUES (1)"), ElementsAre("INSERT 0 1"));
  EXPECT_TRUE(comes_to("SELECT n FROM total", "1"));

  rules_.rules.erase("alice read orders");
  EXPECT_TRUE(stops_for("total", "User:alice is not authorized to read"));
  ASSERT_THAT(ask("", "INSERT INTO orders VALUES (2)"), ElementsAre("INSERT 0 1"));
  world_.run_for(5s);
  EXPECT_EQ(text_of_answer("", "SELECT n FROM total"), "1");
  EXPECT_THAT(text_of_answer("", "SHOW CREATE total"), HasSubstr("-- paused: permission denied for \"orders\""));
  stop();
  start();
  EXPECT_TRUE(stops_for("total", "User:alice is not authorized to read"));
  EXPECT_EQ(text_of_answer("", "SELECT n FROM total"), "1");

  rules_.rules.insert("alice read orders");
  EXPECT_TRUE(comes_to("SELECT n FROM total", "2"));
  EXPECT_TRUE(goes_on("total"));
  rules_.users.erase("alice");
  EXPECT_TRUE(stops_for("total", "was removed"));
  // The user who recreates the view becomes its owner.
  ASSERT_THAT(ask("", "CREATE OR REPLACE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM orders"),
              ElementsAre("CREATE MATERIALIZED VIEW"));
  EXPECT_TRUE(goes_on("total"));
}

// Property: a new user with a removed user's name does not inherit that user's objects. They stay paused, even if the engine was
// down in between, until they are reassigned to an authorized user. Fails if ownership goes by name alone, or any user can
// reassign objects.
TEST_F(SqlRightsSim, a_recreated_user_owns_nothing) {
  ASSERT_THAT(ask("", "CREATE TABLE orders (id int)"), ElementsAre("CREATE TABLE"));
  rules_.rules = {"alice create total", "alice read orders", "alice read total",  "alice create big",
                  "alice describe big", "bob read orders",   "bob describe total"};
  ASSERT_THAT(ask("alice", "CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM orders"),
              ElementsAre("CREATE MATERIALIZED VIEW"));
  ASSERT_THAT(
      ask("alice", "CREATE ALERT big AS SELECT n FROM total WHERE n > 5 NOTIFY webhook(url => 'https://a.corp/?key=hidden')"),
      ElementsAre("CREATE ALERT"));
  EXPECT_THAT(text_of_answer("alice", "SHOW CREATE big"), HasSubstr("key=hidden"));
  stop();
  rules_.users["alice"] = 11;
  start();
  EXPECT_TRUE(stops_for("total", "was removed (the current user of that name is a different user)"));
  EXPECT_TRUE(stops_for("big", "REASSIGN OWNED BY \"alice\" TO"));
  EXPECT_EQ(text_of_answer("alice", "SHOW CREATE big").find("hidden"), std::string::npos);

  EXPECT_THAT(text_of_answer("bob", "ALTER MATERIALIZED VIEW total OWNER TO CURRENT_USER"),
              HasSubstr("bob is not authorized to alter it"));
  rules_.rules.insert("bob alter total");
  EXPECT_THAT(text_of_answer("bob", "ALTER MATERIALIZED VIEW total OWNER TO alice"),
              HasSubstr("bob is not authorized to alter the cluster"));
  EXPECT_THAT(text_of_answer("bob", "REASSIGN OWNED BY alice TO bob"), HasSubstr("bob is not authorized to alter the cluster"));
  EXPECT_THAT(text_of_answer("", "REASSIGN OWNED BY alice TO carol"), HasSubstr("user \"carol\" does not exist"));
  EXPECT_THAT(ask("bob", "ALTER MATERIALIZED VIEW total OWNER TO CURRENT_USER"), ElementsAre("ALTER MATERIALIZED VIEW"));
  EXPECT_TRUE(goes_on("total"));
  EXPECT_FALSE(why_stopped("big").empty());

  // First the removed user's objects, then the current user's.
  rules_.rules.insert({"alice create mine", "bob read total"});
  ASSERT_THAT(ask("alice", "CREATE VIEW mine AS SELECT id FROM orders"), ElementsAre("CREATE VIEW"));
  const auto owner = [&](std::string_view name) {
    const std::vector<engine::ObjectStatus> all = life_->engine.objects();
    return std::ranges::find(all, name, &engine::ObjectStatus::name)->owner;
  };
  EXPECT_THAT(ask("", "REASSIGN OWNED BY alice TO bob"), ElementsAre("REASSIGN OWNED"));
  EXPECT_TRUE(goes_on("big"));
  EXPECT_EQ(owner("big"), "User:bob");
  EXPECT_EQ(owner("mine"), "User:alice");
  EXPECT_THAT(ask("", "REASSIGN OWNED BY alice TO bob"), ElementsAre("REASSIGN OWNED"));
  EXPECT_EQ(owner("mine"), "User:bob");
}

// Property: webhook secrets are shown only to users who may see the alert's definition, in the list and in a single firing. Fails
// if a reader gets the URL or body. The value ".." makes the message fail, so no request is sent.
TEST_F(SqlRightsSim, a_reader_of_an_alert_gets_no_secrets) {
  ASSERT_THAT(ask("", R"(CREATE TABLE disks (name text); CREATE ALERT full_disk AS SELECT name FROM disks
                           NOTIFY webhook(url => 'http://localhost/KEY/{{name}}', body => '{"routing_key": "KEY"}'))"),
              ElementsAre("CREATE TABLE", "CREATE ALERT"));
  ask("", "INSERT INTO disks VALUES ('..')");
  rules_.rules = {"alice read full_disk", "alice alter full_disk", "bob read full_disk"};
  world_.run_for(30s);
  const auto seen_by = [&](const std::string& user) {
    std::optional<std::string> seen;
    machine_.spawn(
        [](engine::Engine* engine, auth::Caller caller, std::optional<std::string>* seen) -> runtime::Task<void> {
          std::vector<alert::Firing> firings = (co_await engine->firings("", 10, caller)).value();
          if (!firings.empty()) {
            const Result<alert::Firing> whole = co_await engine->firing(firings.front().id, caller);
            if (whole) firings.push_back(*whole);
          }
          std::string text;
          for (const alert::Firing& firing : firings) {
            for (const alert::Message& message : firing.messages) text += message.to + message.body;
          }
          *seen = text;
        },
        &life_->engine, auth::Caller{.principal = {.name = user}, .host = "10.0.0.1"}, &seen);
    EXPECT_TRUE(world_.run_until_true([&] { return seen.has_value(); }, 10s));
    return seen.value_or("");
  };
  EXPECT_THAT(seen_by("alice"), HasSubstr("routing_key"));
  EXPECT_EQ(seen_by("bob"), "(hidden)(hidden)(hidden)(hidden)");
}

}  // namespace
}  // namespace weir
