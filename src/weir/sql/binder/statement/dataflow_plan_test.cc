// Tests of the options, keys and state messages of materialized views, sinks and alerts, and of the statements that access a
// view.
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/sql_state.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/planner/explain_growth.h"

namespace weir::sql {
namespace {

using testing::HasSubstr;

class DataflowPlanTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(prepare(R"(
      CREATE SOURCE e (k int, v bigint, at timestamptz, WATERMARK FOR at AS at) WITH (topic = 'e');
      CREATE VIEW plain AS SELECT k FROM e;
      CREATE MATERIALIZED VIEW sums AS SELECT k, sum(v) AS total FROM e GROUP BY k;
      CREATE MATERIALIZED VIEW recent WITH (ttl = '1 day') AS SELECT k, count(*) FROM e GROUP BY k;
      CREATE INDEX by_total ON sums (total))",
                        catalog_));
  }

  Result<Prepared> prepared(std::string_view sql) const {
    Catalog catalog = catalog_;
    WEIR_TRY(std::vector<Prepared> all, prepare(sql, catalog));
    return std::move(all.back());
  }
  // The text of the result, or the error.
  std::string output(std::string_view sql) const {
    const Result<Prepared> result = prepared(sql);
    if (!result) return fmt::format("{} {}", code_of(result.error().sql_state()), summary_of(result.error()));
    const auto* const text = std::get_if<TextResult>(&result->what);
    return text == nullptr ? result->tag : text->text;
  }

  Catalog catalog_;
};

// Property: each kind of dataflow accepts the state options, and EMIT ON WINDOW CLOSE changes the default lateness.
TEST_F(DataflowPlanTest, options_are_bound) {
  constexpr std::string_view kQuery = "AS SELECT window_start, count(*) FROM TUMBLE(e, at, '1 hour') GROUP BY 1";
  for (const std::string& sql :
       {fmt::format("MATERIALIZED VIEW x WITH (allowed_lateness = '1 minute') {} EMIT ON WINDOW CLOSE", kQuery),
        fmt::format("SINK x {} EMIT ON WINDOW CLOSE WITH (topic = 'x', allowed_lateness = '1 minute')", kQuery),
        fmt::format("SINK x {} WITH (allowed_lateness = '1 minute') EMIT ON WINDOW CLOSE", kQuery),
        fmt::format("ALERT x WITH (allowed_lateness = '1 minute') {} EMIT ON WINDOW CLOSE DELAY '1 s'", kQuery)}) {
    EXPECT_THAT(output("EXPLAIN CREATE " + sql), HasSubstr("options: allowed lateness 00:01:00, emit on window close\n")) << sql;
  }
  const ObjectPtr view = object_of(prepared(fmt::format("CREATE MATERIALIZED VIEW x {} EMIT ON WINDOW CLOSE", kQuery)).value());
  EXPECT_EQ(view->state_options.lateness_us, 0);
  EXPECT_TRUE(view->is_append_only);
}

// Property: invalid uses of the statements and options are rejected with a SQLSTATE, and nothing is ignored.
TEST_F(DataflowPlanTest, invalid_statements_are_rejected) {
  constexpr std::pair<std::string_view, std::string_view> kErrors[] = {
      {"CREATE VIEW x WITH (ttl = '1 day') AS SELECT k FROM e", "0A000 view options are not supported"},
      {"CREATE VIEW x AS SELECT k FROM e EMIT ON WINDOW CLOSE", "42601 EMIT ON WINDOW CLOSE is not allowed here"},
      {"CREATE MATERIALIZED VIEW x WITH (tll = '1 day') AS SELECT k FROM e", "22023 unrecognized parameter"},
      {"CREATE MATERIALIZED VIEW x WITH (ttl = '0 days') AS SELECT k FROM e", "22023 duration must be greater than zero"},
      {"CREATE MATERIALIZED VIEW x WITH (ttl = 'soon') AS SELECT k FROM e", "22023 invalid input syntax for type interval"},
      {"CREATE ALERT x WITH (ttl = '1 day', ttl = '2 days') AS SELECT k FROM e", "42601 parameter \"ttl\" specified more"},
      {"CREATE TABLE x (k int) WITH (ttl = '1 day')", "22023 unrecognized parameter"},
      {"CREATE SINK x AS SELECT total FROM sums", "42P17 a sink requires a key"},
      {"CREATE INDEX ON plain (k)", "42809 cannot create an index on view"},
      {"CREATE INDEX ON sums (totl)", "42703 column \"totl\" does not exist"},
      {"CREATE INDEX ON sums (k, k)", "42701"},
      {"CREATE INDEX ON sums (abs(k))", "0A000 indexes on expressions"},
      {"CREATE UNIQUE INDEX ON sums (k)", "0A000 unique indexes"},
      {"CREATE INDEX by_total ON sums (k)", "42P07"},
      {"CREATE OR REPLACE MATERIALIZED VIEW sums AS SELECT k FROM e", "2BP01"},
      {"DROP INDEX sums", "42809 \"sums\" is not an index"},
      {"SUBSCRIBE (SELECT * FROM weir.jobs)", "42809 cannot subscribe to a system view"},
      {"SUBSCRIBE sums WITH (snapshot = 'later')", "22023 invalid value"},
      {"SHOW STATISTICS plain", "42809 view \"plain\" has no statistics"},
      {"EXPLAIN ANALYZE CREATE VIEW x AS SELECT k FROM e", "0A000"},
      {"SELECT * FROM sums AS OF 3", "42804 argument of AS OF must be type timestamptz"},
      {"SELECT * FROM recent AS OF '2026-01-01'", "0A000 AS OF cannot replay view \"recent\""},
      {"SELECT * FROM pg_class AS OF '2026-01-01'", "0A000"},
  };
  for (const auto& [sql, error] : kErrors) EXPECT_THAT(output(sql), testing::StartsWith(std::string(error))) << sql;
}

// Property: views and sinks get a derived key, but a sink that only forwards rows gets none.
TEST_F(DataflowPlanTest, keys_are_derived) {
  constexpr std::string_view kQuery =
      "SELECT v, k, place FROM (SELECT *, row_number() OVER (PARTITION BY k ORDER BY v) AS place FROM e) AS r WHERE place <= 3";
  EXPECT_THAT(output(fmt::format("EXPLAIN {}", kQuery)), HasSubstr("key: k, place\n"));
  EXPECT_THAT(output(fmt::format("EXPLAIN CREATE SINK x AS {}", kQuery)), HasSubstr("upsert by k, place\n"));
  EXPECT_THAT(output("EXPLAIN CREATE SINK x AS SELECT _partition, _offset FROM e"), HasSubstr("append-only\n"));
}

// Property: one bound of a window is enough for the key of a sink if it determines the other, also through joins and views.
// Fails if such a sink is rejected, or gets a key that two rows can share.
TEST_F(DataflowPlanTest, window_bounds_determine_each_other) {
  const auto sink = [&](std::string_view columns, std::string_view from) {
    return output(
        fmt::format("EXPLAIN CREATE SINK x AS SELECT {}, count(*) FROM {} GROUP BY k, window_start, window_end", columns, from));
  };
  for (const std::string_view from :
       {"TUMBLE(e, at, '1 hour')", "HOP(e, at, '1 minute', '1 hour')", "SESSION(e, at, '1 hour')"}) {
    EXPECT_THAT(sink("k, window_start", from), HasSubstr("upsert by k, window_start\n")) << from;
    EXPECT_THAT(sink("k, window_end", from), HasSubstr("upsert by k, window_end\n")) << from;
    EXPECT_THAT(sink("window_start, window_end", from), HasSubstr("requires a key")) << from;
  }
  EXPECT_THAT(sink("k, window_end", "CUMULATE(e, at, '1 minute', '1 hour')"), HasSubstr("upsert by k, window_end\n"));
  EXPECT_THAT(sink("k, window_start", "CUMULATE(e, at, '1 minute', '1 hour')"), HasSubstr("requires a key"));
  ASSERT_TRUE(prepare(R"(
      CREATE VIEW mixed AS SELECT k, window_start, window_end FROM TUMBLE(e, at, '1 hour')
                           UNION ALL SELECT k, window_start, window_end FROM TUMBLE(e, at, '1 day');
      CREATE VIEW sessions AS
        SELECT v % 2 AS k, window_start, window_end FROM SESSION(e, at, '1 hour') GROUP BY v, window_start, window_end;
      CREATE MATERIALIZED VIEW hottest AS
        WITH totals AS (SELECT k, window_start, window_end, count(*) AS n FROM HOP(e, at, '2 seconds', '10 seconds') GROUP BY 1, 2, 3)
        SELECT t.k, t.n, t.window_start
        FROM totals AS t JOIN (SELECT window_start, window_end, max(n) AS most FROM totals GROUP BY 1, 2) AS m
          ON t.window_start = m.window_start AND t.window_end = m.window_end AND t.n >= m.most)",
                      catalog_));
  EXPECT_THAT(sink("k, window_start", "mixed"), HasSubstr("requires a key"));
  EXPECT_THAT(sink("k, window_start", "sessions"), HasSubstr("requires a key"));
  EXPECT_THAT(output("EXPLAIN CREATE SINK x FROM hottest"), HasSubstr("upsert by k, window_start\n"));
}

// Property: the error for a sink without a key says what to write. Fails if following the hint does not give the sink a key.
TEST_F(DataflowPlanTest, missing_keys_have_hints) {
  const auto error = [&](std::string_view sql) -> std::string {
    const Result<Prepared> result = prepared(sql);
    return result ? "" : result.error().message();
  };
  ASSERT_TRUE(prepare("CREATE MATERIALIZED VIEW partial AS SELECT k, count(*) FROM e GROUP BY k, v", catalog_));
  EXPECT_THAT(error("CREATE SINK x FROM partial"), HasSubstr("add \"v\" to the select list of view \"partial\""));
  EXPECT_THAT(error("CREATE SINK x AS SELECT v, total FROM e JOIN sums USING (k)"), HasSubstr("use SELECT DISTINCT"));
  EXPECT_EQ(error("CREATE SINK x AS SELECT DISTINCT v, total FROM e JOIN sums USING (k)"), "");
}

// Property: reading a view that could not be loaded, as after a crash, reports its state. Fails if it reports the wrong kind.
TEST_F(DataflowPlanTest, unloaded_views_cannot_be_read) {
  const auto crashed = std::make_shared<Object>();
  crashed->kind = ObjectKind::kMaterializedView;
  crashed->name = "crashed";
  catalog_.add(crashed);
  EXPECT_EQ(output("SELECT * FROM crashed"),
            "55000 cannot select from materialized view \"crashed\" because it could not be loaded");
}

// Property: QUALIFY is not reserved. Fails if its error message makes it an invalid alias.
TEST_F(DataflowPlanTest, qualify_is_an_alias) { EXPECT_TRUE(prepared("SELECT qualify.k qualify FROM e qualify")); }

// Property: state that grows with each record causes a warning, state that grows with each key a notice, and bounded state
// neither.
TEST_F(DataflowPlanTest, growth_is_reported) {
  const auto message = [&](std::string_view sql) -> std::string {
    const Result<Prepared> result = prepared(sql);
    if (!result) return result.error().message();
    const GrowthMessage found = growth_message_of(*object_of(*result), catalog_);
    return (found.warning.empty() ? "" : "WARNING " + found.warning) + (found.notice.empty() ? "" : "NOTICE " + found.notice);
  };
  EXPECT_THAT(message("CREATE SINK x AS SELECT a.v FROM e a JOIN e b USING (k)"),
              testing::MatchesRegex("WARNING .*join on k = k.*ttl.*time bound.*"));
  EXPECT_EQ(message("CREATE SINK x AS SELECT v, i FROM e, generate_series(1, 3) AS i"), "");
  EXPECT_THAT(message("CREATE MATERIALIZED VIEW x AS SELECT k FROM e"), testing::MatchesRegex("WARNING .* all result rows.*"));
  EXPECT_THAT(message("CREATE ALERT x AS SELECT k, count(*) FROM e GROUP BY k"),
              testing::MatchesRegex("NOTICE .*\"group by k\".*"));
  EXPECT_THAT(message("CREATE SINK x AS SELECT k, a.total FROM sums a JOIN sums b USING (k)"), testing::StartsWith("NOTICE"));
  EXPECT_THAT(message("CREATE SINK x AS SELECT k, approx_percentile(v, 0.5) AS p FROM e GROUP BY k"),
              testing::MatchesRegex("NOTICE .* keeps one entry per group and a histogram for [^ ]*;.*"));
  for (const std::string_view sql :
       {"CREATE SINK x FROM e", "CREATE MATERIALIZED VIEW x AS SELECT approx_percentile(v, 0.5) FROM e",
        "CREATE MATERIALIZED VIEW x AS SELECT count(*) FROM e",
        "CREATE MATERIALIZED VIEW x AS SELECT v FROM e ORDER BY v LIMIT 3", "CREATE MATERIALIZED VIEW x AS SELECT * FROM recent",
        "CREATE MATERIALIZED VIEW x WITH (ttl = '1 day') AS SELECT k, v, at FROM e",
        "CREATE MATERIALIZED VIEW x WITH (ttl = '1 day') AS SELECT k, sum(v) FROM e GROUP BY k",
        "CREATE SINK x AS SELECT window_start, count(*) FROM TUMBLE(e, at, '1 hour') GROUP BY 1"}) {
    EXPECT_EQ(message(sql), "") << sql;
  }
}

// Property: EXPLAIN names the index of a lookup, the time of a replay, and shared steps, which it lists once.
TEST_F(DataflowPlanTest, explain_shows_indexes_replays_and_shared_steps) {
  EXPECT_THAT(output("EXPLAIN SELECT * FROM sums WHERE total = 3"), HasSubstr("index lookup in view sums: by_total (total)\n"));
  EXPECT_THAT(output("EXPLAIN SELECT * FROM sums WHERE total = 3 AND k = 1"), testing::Not(HasSubstr("index")));
  EXPECT_THAT(output("EXPLAIN SELECT * FROM sums AS OF '2026-01-01'"), HasSubstr("source e as of 2026-01-01 00:00:00+00\n"));
  const std::string shared =
      output("EXPLAIN WITH c AS (SELECT k, count(*) AS n FROM e GROUP BY k) SELECT * FROM c a JOIN c b USING (n)");
  EXPECT_THAT(shared, testing::AllOf(HasSubstr("shared step 1: "), HasSubstr("shared step 1\n")));
  EXPECT_EQ(shared.find("source e"), shared.rfind("source e"));
}

}  // namespace
}  // namespace weir::sql
