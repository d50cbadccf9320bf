// Tests views over views, replacements and stopped objects against a simulated node.
#include <fmt/format.h>

#include "weir/base/rounds_test.h"
#include "weir/client/admin.h"
#include "weir/node/tests/sql_sim_fixture_test.h"

namespace weir {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

class SqlJobsSim : public SqlSim {
 protected:
  explicit SqlJobsSim(uint64_t seed = 1) : SqlSim(seed) {}

  // Returns the last result.
  engine::StatementResult execute(const std::string& sql, engine::ExecuteOptions options = {}) {
    const auto question = std::make_shared<Question>(Question{sql, {}, std::move(options)});
    machine_.spawn(&EngineLife::put, life_.get(), question);
    world_.run_until_true([&] { return question->answer.has_value(); }, 120s);
    if (question->answer && *question->answer) return (*question->answer)->back();
    ADD_FAILURE() << sql << ": " << lines_of(*question).front();
    return {};
  }
  engine::StatementResult load(const std::string& sql) { return execute(sql, {.unit = "file"}); }

  // Deletes records, as retention would.
  void delete_all_records(std::string topic) { administer(&delete_records, std::move(topic)); }
  void recreate_topic(std::string topic) { administer(&delete_and_create, std::move(topic)); }

  std::string failure_of(std::string_view name) const {
    const std::vector<engine::ObjectStatus> objects = life_->engine.objects();
    const std::optional<Error>& failure = std::ranges::find(objects, name, &engine::ObjectStatus::name)->job.failure;
    return failure ? failure->message() : "";
  }
  void restart() {
    stop();
    start();
  }

  std::vector<alert::Firing> firings_of(std::string alert) {
    return **world_.try_run(machine_, life_->engine.firings(std::move(alert), 100), 60s);
  }

 private:
  using Action = runtime::Task<Result<void>> (*)(EngineLife*, std::string);
  static client::Patience patience(EngineLife* life) { return {Deadline::at(life->env.executor.now() + 30s), {}}; }

  static runtime::Task<Result<void>> delete_records(EngineLife* life, std::string topic) {
    client::Admin admin(life->cluster);
    WEIR_CO_CHECK(co_await admin.delete_records(std::move(topic), {{PartitionIndex(0), kNoOffset}}, patience(life)));
    co_return Result<void>();
  }
  static runtime::Task<Result<void>> delete_and_create(EngineLife* life, std::string topic) {
    client::Admin admin(life->cluster);
    WEIR_CO_CHECK(co_await admin.delete_topic(topic, patience(life)));
    WEIR_CO_CHECK(co_await admin.create_topic({.name = topic, .partitions = 1, .configs = {}}, false, patience(life)));
    co_return Result<void>();
  }
  void administer(Action action, std::string topic) {
    const std::optional<Result<void>> done = world_.try_run(machine_, action(life_.get(), std::move(topic)), 60s);
    ASSERT_TRUE(done && *done);
  }
};

constexpr std::string_view kSales = "CREATE TABLE sales (shop text, amount int) WITH (partitions = 1);";
constexpr std::string_view kTotals =
    "CREATE MATERIALIZED VIEW totals AS SELECT shop, sum(amount) AS total FROM sales GROUP BY shop;";

// Property: a view or sink over an existing view starts from that view's rows, and follows its changes. Fails when it is
// recomputed from a topic whose older records were deleted.
TEST_F(SqlJobsSim, a_reader_starts_from_the_rows_of_its_view) {
  execute(fmt::format("{}{}", kSales, kTotals));
  execute("INSERT INTO sales VALUES ('north', 60), ('south', 40)");
  expect_soon("SELECT sum(total) FROM totals", {"100"});
  delete_all_records("sales");
  execute("CREATE MATERIALIZED VIEW all_shops AS SELECT sum(total) AS total FROM totals");
  execute("CREATE SINK totals_out FROM totals");
  expect_soon("SELECT * FROM all_shops", {"100"});
  restart();
  execute("INSERT INTO sales VALUES ('north', 1)");
  expect_soon("SELECT * FROM all_shops", {"101"});
  expect_soon("SELECT shop, total FROM topics.totals_out ORDER BY total", {"south|40", "north|60", "north|61"});
}

// Property: an alert over an existing view sees its current rows and not its history, and CREATE says so.
TEST_F(SqlJobsSim, an_alert_does_not_see_the_history_of_a_view) {
  execute(fmt::format("{}{}", kSales, kTotals));
  for (int i = 0; i < 3; ++i) {
    execute("INSERT INTO sales VALUES ('north', 10)");
    world_.run_for(3s);
  }
  EXPECT_THAT(engine::warnings_text(execute("CREATE ALERT seen AS SELECT total FROM totals KEY (total)").warnings),
              HasSubstr("successive states"));
  world_.run_for(10s);
  EXPECT_EQ(firings_of("seen").size(), 1U);
}

// Property: an edited alert keeps its firings and fires exactly once for new matches, across crashes, whether it reads records,
// groups or a view. Fails if the inherited state is not durable when the statement completes. CREATE rejects an invalid address.
TEST_F(SqlJobsSim, an_edited_alert_fires_each_row_once) {
  execute(fmt::format("{}{}", kSales, kTotals));
  execute("INSERT INTO sales VALUES ('north', 9), ('south', 5), ('west', 1)");
  for (const auto& [least, count] : {std::pair(8, 1U), std::pair(3, 2U), std::pair(4, 2U), std::pair(0, 3U)}) {
    execute(
        fmt::format("CREATE OR REPLACE ALERT of_records AS SELECT shop FROM sales WHERE amount > {0} NOTIFY email(to => 'a@x');"
                    "CREATE OR REPLACE ALERT of_groups AS SELECT shop FROM sales GROUP BY shop HAVING sum(amount) > {0};"
                    "CREATE OR REPLACE ALERT of_view AS SELECT shop FROM totals WHERE total > {0}",
                    least));
    crash();
    start();
    world_.run_for(30s);
    for (const char* alert : {"of_records", "of_groups", "of_view"}) EXPECT_EQ(firings_of(alert).size(), count) << alert << least;
  }
  EXPECT_THAT(ask("CREATE ALERT wrong AS SELECT shop FROM sales NOTIFY email(to => 'ops')").front(),
              HasSubstr("not a valid e-mail address"));
}

// Property: adding a column that a view does not read preserves the view's rows, even for a keyed table, whose whole rows are
// stored. A change that must rebuild from a topic whose older records were deleted gives a warning, also in a dry run.
TEST_F(SqlJobsSim, an_unused_column_keeps_the_state) {
  const auto file = [](std::string_view column, std::string_view aggregate) {
    return fmt::format(
        "CREATE TABLE sales ({0} shop text, amount int) WITH (partitions = 1);"
        "CREATE TABLE shops ({0} shop text PRIMARY KEY, city text);"
        "CREATE MATERIALIZED VIEW totals AS SELECT city, {1}(amount) AS total FROM sales JOIN shops USING (shop) GROUP BY city",
        column, aggregate);
  };
  load(file("", "sum"));
  execute("INSERT INTO shops VALUES ('north', 'Oslo'); INSERT INTO sales VALUES ('north', 100)");
  expect_soon("SELECT * FROM totals", {"Oslo|100"});
  delete_all_records("sales");
  EXPECT_THAT(engine::warnings_text(load(file("note text,", "sum")).warnings), Not(HasSubstr("rebuilt")));
  restart();
  execute("INSERT INTO shops VALUES ('moved', 'north', 'Bergen'); INSERT INTO sales VALUES ('x', 'north', 1)");
  expect_soon("SELECT * FROM totals", {"Bergen|101"});

  const engine::StatementResult preview = execute(file("note text,", "max"), {.unit = "file", .dry_run = true});
  EXPECT_THAT(engine::warnings_text(preview.warnings), HasSubstr("\"totals\" would be rebuilt with loss"));
  world_.run_for(2s);
  EXPECT_THAT(ask("SELECT * FROM totals"), ElementsAre("Bergen|101"));
  EXPECT_THAT(engine::warnings_text(load(file("note text,", "max")).warnings), HasSubstr("\"totals\" is rebuilt with loss"));
  expect_soon("SELECT * FROM totals", {"Bergen|1"});
}

// Property: an object that a unit no longer defines is named when it is dropped.
TEST_F(SqlJobsSim, a_unit_names_what_it_drops) {
  load(fmt::format("{}{}", kSales, kTotals));
  EXPECT_THAT(engine::warnings_text(load(std::string(kSales)).warnings), HasSubstr("dropping materialized view \"totals\""));
}

// Property: a paused view and its dependents keep their rows and report why they are stopped, the rest of their file continues,
// and after RESUME every record is processed exactly once.
TEST_F(SqlJobsSim, a_paused_view_resumes_alone) {
  load(
      fmt::format("{}{}CREATE MATERIALIZED VIEW best AS SELECT max(total) AS total FROM totals;"
                  "CREATE MATERIALIZED VIEW worst AS SELECT min(total) AS total FROM totals;"
                  "CREATE MATERIALIZED VIEW orders AS SELECT count(*) AS n FROM sales",
                  kSales, kTotals));
  execute("INSERT INTO sales VALUES ('north', 5), ('south', 7)");
  expect_soon("SELECT * FROM best", {"7"});
  delete_all_records("sales");
  execute("ALTER MATERIALIZED VIEW best PAUSE");
  execute("INSERT INTO sales VALUES ('north', 5)");
  expect_soon("SELECT * FROM worst", {"7"});
  execute("ALTER MATERIALIZED VIEW totals PAUSE");
  execute("INSERT INTO sales VALUES ('south', 1)");
  restart();
  expect_soon("SELECT * FROM orders", {"4"});
  EXPECT_THAT(ask("SELECT * FROM best"), ElementsAre("7"));
  EXPECT_THAT(failure_of("best"), HasSubstr("ALTER MATERIALIZED VIEW best RESUME"));
  EXPECT_THAT(failure_of("worst"), HasSubstr("upstream view \"totals\" is paused"));
  EXPECT_THAT(failure_of("orders"), IsEmpty());
  execute("ALTER MATERIALIZED VIEW best RESUME");
  expect_soon("SELECT * FROM best", {"10"});
  execute("ALTER MATERIALIZED VIEW totals RESUME");
  expect_soon("SELECT * FROM worst", {"8"});
  EXPECT_THAT(ask("ALTER TABLE sales PAUSE"), ElementsAre(HasSubstr("cannot pause or resume table")));
}

// Property: a view at its memory limit stops alone, and continues from its stored state under a higher limit.
TEST_F(SqlJobsSim, a_view_resumes_when_the_limit_allows) {
  load(
      "CREATE TABLE ids (id int) WITH (partitions = 1);"
      "CREATE MATERIALIZED VIEW wide AS SELECT id, n, count(*) AS c FROM ids, generate_series(1, 1000) AS n GROUP BY id, n;"
      "CREATE MATERIALIZED VIEW narrow AS SELECT count(*) AS n FROM ids");
  execute("INSERT INTO ids VALUES (0)");
  expect_soon("SELECT count(*) FROM wide", {"1000"});
  options_.memory_max = 2 << 20;
  restart();
  delete_all_records("ids");
  execute("INSERT INTO ids SELECT generate_series(1, 30)");
  ASSERT_TRUE(world_.run_until_true([&] { return failure_of("wide").contains("weir.sql.memory.max"); }, 60s));
  expect_soon("SELECT * FROM narrow", {"31"});
  EXPECT_THAT(failure_of("narrow"), IsEmpty());
  options_.memory_max = 0;
  restart();
  expect_soon("SELECT count(*), max(c) FROM wide", {"31000|1"});
}

// Property: a topic that is recreated stops only the views that read it.
TEST_F(SqlJobsSim, a_recreated_topic_stops_only_its_readers) {
  load(fmt::format("{}{}CREATE TABLE trial (n int); CREATE MATERIALIZED VIEW trials AS SELECT count(*) FROM trial", kSales,
                   kTotals));
  execute("INSERT INTO trial VALUES (1)");
  expect_soon("SELECT * FROM trials", {"1"});
  recreate_topic("trial");
  world_.run_for(70s);
  execute("INSERT INTO sales VALUES ('north', 5)");
  expect_soon("SELECT * FROM totals", {"north|5"});
  EXPECT_THAT(failure_of("totals"), IsEmpty());
  EXPECT_THAT(failure_of("trials"), Not(IsEmpty()));
  EXPECT_THAT(ask("SELECT * FROM trials"), ElementsAre("1"));
}

// Property: an object that crashed the process is paused. If it crashes the process even then, it is no longer planned, the
// others of its file continue, and it can still be resumed with its state, or dropped.
TEST_F(SqlJobsSim, an_object_that_crashes_is_paused) {
  load(
      fmt::format("{}{}CREATE MATERIALIZED VIEW best AS SELECT max(total) AS total FROM totals;"
                  "CREATE MATERIALIZED VIEW orders AS SELECT count(*) AS n FROM sales",
                  kSales, kTotals));
  execute("INSERT INTO sales VALUES ('north', 5)");
  expect_soon("SELECT * FROM best", {"5"});
  delete_all_records("sales");
  options_.crashed = {{"totals", "it crashed twice"}};
  restart();
  EXPECT_THAT(failure_of("totals"), HasSubstr("it crashed twice"));
  EXPECT_THAT(ask("SELECT * FROM totals"), ElementsAre("north|5"));
  restart();
  EXPECT_THAT(ask("SELECT * FROM totals"), ElementsAre(StartsWith("!")));
  EXPECT_THAT(failure_of("best"), Not(IsEmpty()));
  execute("INSERT INTO sales VALUES ('north', 2)");
  expect_soon("SELECT * FROM orders", {"2"});
  execute("ALTER MATERIALIZED VIEW totals RESUME");
  expect_soon("SELECT * FROM best", {"7"});
  restart();
  restart();
  EXPECT_THAT(ask("DROP MATERIALIZED VIEW best, totals"), ElementsAre("DROP MATERIALIZED VIEW"));
}

// Property: a replaced view serves its old rows until the backfill is complete, even across a crash, so a dependent alert never
// sees a half-built view.
TEST_F(SqlJobsSim, a_follower_never_sees_a_backfill) {
  execute("CREATE TABLE ids (id int) WITH (partitions = 4); CREATE MATERIALIZED VIEW counted AS SELECT count(*) AS n FROM ids");
  execute("INSERT INTO ids SELECT generate_series(1, 20000)");
  expect_soon("SELECT * FROM counted", {"20000"});
  execute("CREATE ALERT few AS SELECT n FROM counted WHERE n < 19000");
  execute("CREATE MATERIALIZED VIEW doubled AS SELECT 2 * n AS n FROM counted");
  execute("CREATE OR REPLACE MATERIALIZED VIEW counted AS SELECT count(*) AS n FROM ids WHERE id > 1");
  crash();
  start();
  EXPECT_THAT((std::vector<std::string>{"20000", "19999"}), Contains(ask("SELECT * FROM counted").at(0)));
  expect_soon("SELECT * FROM doubled", {"39998"});
  world_.run_for(10s);
  EXPECT_THAT(firings_of("few"), IsEmpty());
}

// Property: jobs never wait for each other in a cycle. Fails when `a` and `c` share a job while `b`, between them, does not.
TEST_F(SqlJobsSim, a_cycle_of_jobs_is_split) {
  execute(fmt::format("{}CREATE MATERIALIZED VIEW a AS SELECT shop, amount FROM sales", kSales));
  execute("CREATE MATERIALIZED VIEW b AS SELECT shop, amount + 1 AS amount FROM a");
  execute("CREATE OR REPLACE MATERIALIZED VIEW a AS SELECT shop, amount * 10 AS amount FROM sales; CREATE SINK c FROM b");
  world_.run_for(2s);
  execute("INSERT INTO sales VALUES ('north', 1)");
  expect_soon("SELECT amount FROM topics.c", {"11"});
}

// Property: anything that a dependent sink has sent is durable in its upstream view. Fails if the sink persists ahead of the
// view: after a power failure the paused view lacks the row, and RESUME makes the sink write it again.
TEST_F(SqlJobsSim, a_follower_does_not_store_ahead_of_its_view) {
  execute("CREATE TABLE log (n int) WITH (partitions = 1); CREATE MATERIALIZED VIEW copied AS SELECT n FROM log");
  execute("CREATE SINK copied_out FROM copied");
  for (int n = 1; n <= 5; ++n) {
    world_.run_for(3s);
    for (int copy = 0; copy < 2; ++copy) {  // the second one is within the sync interval of the first
      execute(fmt::format("INSERT INTO log VALUES ({})", n));
      world_.run_for(200ms);
    }
    EXPECT_THAT(ask("SELECT count(*) FROM topics.copied_out"), ElementsAre(std::to_string(2 * n)));
    crash();
    options_.crashed = {{"copied", "it crashed twice"}};
    start();
    world_.run_for(3s);
    EXPECT_THAT(ask("SELECT count(*) FROM copied"), ElementsAre(std::to_string(2 * n)));
    execute("ALTER MATERIALIZED VIEW copied RESUME");
  }
  world_.run_for(3s);
  EXPECT_THAT(ask("SELECT count(*) FROM topics.copied_out"), ElementsAre("10"));
}

class SqlChainsSim : public SqlJobsSim, public testing::WithParamInterface<uint64_t> {
 protected:
  SqlChainsSim() : SqlJobsSim(GetParam()), state_(GetParam()) {}

  size_t draw(size_t below) {
    state_ = state_ * 6364136223846793005U + 1442695040888963407U;
    return (state_ >> 33) % below;
  }

 private:
  uint64_t state_;
};

// Property: across power failures, restarts, pauses and replacements, every view of a random chain equals its ad hoc query, and a
// keyless sink at the end of the chain writes each row once. Fails if a change is lost or applied twice.
TEST_P(SqlChainsSim, chains_equal_ad_hoc_queries) {
  constexpr std::string_view kQueries[] = {
      "SELECT k, v FROM {0} WHERE v % 3 <> 0",
      "SELECT k % 3 AS k, (sum(v) % 1000)::int AS v FROM {0} GROUP BY 1",
      "SELECT k, max(v) AS v FROM {0} GROUP BY k",
      "SELECT x.k, (x.v + coalesce(y.v, 0)) % 1000 AS v FROM {0} x LEFT JOIN {1} y ON x.k = y.v",
      "SELECT k, v FROM {0} UNION SELECT v % 7, k FROM {1}",
      "SELECT k, v FROM {0} ORDER BY v, k LIMIT 4",
  };
  execute(
      "CREATE TABLE t (k int PRIMARY KEY, v int) WITH (partitions = 2); CREATE TABLE log (n int) WITH (partitions = 2);"
      "CREATE MATERIALIZED VIEW odd AS SELECT n FROM log WHERE n % 2 = 1");
  execute("CREATE MATERIALIZED VIEW odd_again AS SELECT n FROM odd");
  execute("CREATE SINK odd_out FROM odd_again");
  std::vector<std::string> queries;  // of v0, v1, ...
  const auto name_of = [](size_t view) { return fmt::format("v{}", view); };
  const auto definition = [&](size_t view) {
    const auto input = [&] {
      const size_t earlier = draw(view + 1);
      return earlier == view ? std::string("t") : name_of(earlier);
    };
    const std::string first = input();
    const std::string second = input();
    queries.resize(std::max(queries.size(), view + 1));
    queries[view] = fmt::format(fmt::runtime(kQueries[draw(std::size(kQueries))]), first, second);
    return fmt::format("CREATE OR REPLACE MATERIALIZED VIEW {} AS {};", name_of(view), queries[view]);
  };
  constexpr int kRounds = 40;
  for (int round = 0; round < kRounds; ++round) {
    const bool deletes = draw(4) == 0;
    const auto key = draw(8);
    execute(deletes ? fmt::format("DELETE FROM t WHERE k = {}", key)
                    : fmt::format("INSERT INTO t VALUES ({}, {})", key, draw(10)));
    execute(fmt::format("INSERT INTO log VALUES ({}), ({})", 2 * round, 2 * round + 1));
    world_.run_for(Duration(1ms) * draw(draw(4) == 0 ? 1500 : 30));
    const size_t event = queries.empty() ? 0 : draw(7);
    if (event <= 1) {
      std::string text = definition(event == 0 ? queries.size() : draw(queries.size()));
      if (draw(2) == 0) text += definition(queries.size());
      execute(text);
    } else if (event <= 3) {
      execute(fmt::format("ALTER MATERIALIZED VIEW {} {}", name_of(draw(queries.size())), event == 2 ? "PAUSE" : "RESUME"));
    } else if (event <= 5) {
      crash();
      start();
    } else {
      restart();
    }
  }
  for (size_t view = 0; view < queries.size(); ++view) execute(fmt::format("ALTER MATERIALIZED VIEW {} RESUME", name_of(view)));
  world_.run_for(10s);
  for (size_t view = 0; view < queries.size(); ++view) {
    const auto stored = ask(fmt::format("SELECT * FROM {} ORDER BY k, v", name_of(view)));
    EXPECT_EQ(stored, ask(fmt::format("SELECT * FROM ({}) q ORDER BY k, v", queries[view])))
        << name_of(view) << ": " << queries[view];
    EXPECT_THAT(failure_of(name_of(view)), IsEmpty());
  }
  expect_soon("SELECT count(*), count(DISTINCT n) FROM topics.odd_out", {fmt::format("{0}|{0}", kRounds)});
}

INSTANTIATE_TEST_SUITE_P(Seeds, SqlChainsSim, testing::Range<uint64_t>(1, rounds(8) + 1));

}  // namespace
}  // namespace weir
