#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/columnar/json/json_text.h"
#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

// The output, or the SQLSTATE.
std::string explain_with(std::string_view options, std::string_view statement = "SELECT a FROM s WHERE a > 1") {
  Catalog catalog;
  EXPECT_TRUE(prepare("CREATE SOURCE s (a int) WITH (topic = 's')", catalog));
  const auto prepared = prepare(fmt::format("EXPLAIN {} {}", options, statement), catalog);
  return prepared ? std::get<TextResult>(prepared->front().what).text : std::string(code_of(prepared.error().sql_state()));
}

// Property: options that are off, in any spelling, leave the output as it is without options.
TEST(SqlExplain, options_that_are_off) {
  const std::string plain = explain_with("");
  EXPECT_THAT(plain, testing::StartsWith("select a where (a > 1)\n  source s\n"));
  EXPECT_EQ(explain_with("(COSTS OFF)"), plain);
  EXPECT_EQ(explain_with("(FORMAT TEXT, ANALYZE false, VERBOSE 0, BUFFERS 'Off', TIMING FALSE, SUMMARY off)"), plain);
  EXPECT_EQ(explain_with("", "(SELECT a FROM s WHERE a > 1)"), plain);
}

// Property: each kind of step and of statement is displayed in SQL terms, with the state that it keeps.
TEST(SqlExplain, steps_and_notes) {
  constexpr std::pair<std::string_view, std::string_view> kLines[] = {
      {"SELECT 1 AS a", "single row\n"},
      {"SELECT a FROM s", "state: all result rows, never expires\n"},
      {"SELECT count(*) AS n FROM s", "aggregate: count(*) AS n\n"},
      {"SELECT a, count(*) AS n FROM s GROUP BY a", "group by a: count(*) AS n; state: one entry per group, never expires\n"},
      {"SELECT window_end FROM TUMBLE(s, _timestamp, '1 hour') GROUP BY 1", "expires 1 day after the end of its window\n"},
      {"SELECT window_end FROM TUMBLE(s, _timestamp, '1 hour')", "tumbling window on _timestamp, size 01:00:00\n"},
      {"SELECT window_end FROM HOP(s, _timestamp, '1 minute', '1 hour')", "on _timestamp, size 01:00:00, slide 00:01:00\n"},
      {"SELECT x.a FROM s x LEFT JOIN s y USING (a)", "left join on a = a; state: the rows of both inputs, never expires\n"},
      {"SELECT a FROM s UNION ALL SELECT a FROM s", "union all\n"},
      {"SELECT n FROM s, unnest(ARRAY[a]) WITH ORDINALITY AS u (n, i)", " with ordinality\n"},
      {"SELECT a FROM s ORDER BY a DESC LIMIT 3 OFFSET 1", "top-n order by a DESC limit 3 offset 1; state: 4 rows\n"},
      {"SELECT sum(a) OVER (PARTITION BY a ROWS 2 PRECEDING) FROM s",
       "window sum(a) ROWS BETWEEN 2 PRECEDING AND CURRENT ROW partition by a;"},
      {"CREATE SOURCE r (a int) WITH (topic = 'r')", "source r on topic r, event time _timestamp, watermark delay 00:00:00\n"},
      {"CREATE TABLE t (a int PRIMARY KEY)", "table t on topic t, upsert by a\n"},
      {"CREATE SINK k FROM s", "sink to topic k, append-only\n"},
      {"CREATE ALERT w AS SELECT a FROM s COOLDOWN '1 hour'", "alert with delay 00:00:00, cooldown 01:00:00; key: a\n"},
  };
  for (const auto& [statement, line] : kLines) EXPECT_THAT(explain_with("", statement), testing::HasSubstr(line)) << statement;
}

// Property: VERBOSE adds the columns of each step, and COSTS reports that costs are not estimated.
TEST(SqlExplain, verbose_and_costs) {
  EXPECT_THAT(explain_with("VERBOSE"),
              testing::StartsWith("select a where (a > 1)\n  output: a integer\n  source s\n    output: a integer, _key text"));
  EXPECT_EQ(explain_with("(VERBOSE)"), explain_with("VERBOSE"));
  EXPECT_THAT(explain_with("(COSTS)"), testing::EndsWith("costs: not estimated; plans are chosen by rules\n"));
}

// Property: FORMAT JSON gives one line of valid JSON with the steps nested, for every kind of statement.
TEST(SqlExplain, json) {
  EXPECT_EQ(explain_with("(FORMAT JSON)", "SELECT a FROM s ORDER BY a"),
            R"([{"Plan":{"Node Type":"Result","Step":"select a","Plans":[{"Node Type":"Source Scan","Step":"source s"}]},)"
            R"("Notes":["order: a"]}])"
            "\n");
  for (const std::string_view statement : {"SELECT E'\"\\n' FROM s x JOIN s y USING (a)", "CREATE TABLE t (a int PRIMARY KEY)",
                                           "CREATE SOURCE r (a int) WITH (topic = 'r')", "CREATE SINK k FROM s"}) {
    const std::string json = explain_with("(FORMAT JSON, VERBOSE)", statement);
    EXPECT_TRUE(json.starts_with("[") && columnar::jsonb_text(json)) << json;
    EXPECT_EQ(json.find('\n'), json.size() - 1);
  }
}

// Property: an unsupported option is rejected.
TEST(SqlExplain, rejected_options) {
  for (const std::string_view options : {"(ANALYZE, TIMING)", "(COSTS off, BUFFERS)", "(FORMAT XML)"}) {
    EXPECT_EQ(explain_with(options), "0A000") << options;
  }
  for (const std::string_view options : {"(FAST)", "(VERBOSE maybe)", "(FORMAT)", "()", "(VERBOSE,)"}) {
    EXPECT_EQ(explain_with(options), "42601") << options;
  }
  EXPECT_EQ(explain_with("(FORMAT CSV)"), "22023");
}

}  // namespace
}  // namespace weir::sql
