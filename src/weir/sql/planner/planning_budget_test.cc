// Statements whose plans or expressions double with each few bytes. Without limits, none of these tests would end.
#include "weir/sql/planner/planning_budget.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <string>

#include <fmt/format.h>

#include "weir/sql/parser/source_text.h"
#include "weir/sql/planning_cancel.h"
#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

Result<std::vector<Prepared>> prepared_by(int planner_version, const std::string& text) {
  Catalog catalog;
  catalog.set_planner_version(planner_version);
  return prepare("CREATE SOURCE s (x int, y int) WITH (topic = 's'); " + text, catalog);
}

std::string_view planning_outcome(const std::string& text, int planner_version = kPlannerVersion) {
  const auto prepared = prepared_by(planner_version, text);
  return prepared ? "planned" : code_of(prepared.error().sql_state());
}

// Wraps `inner` in `pattern` `times` times: {0} is the text so far, {1} the level, {2} the previous level.
std::string wrapped(std::string inner, std::string_view pattern, int times) {
  for (int level = 1; level <= times; ++level) inner = fmt::format(fmt::runtime(pattern), inner, level, level - 1);
  return inner;
}

std::string doubling_with(int levels) {
  return wrapped("WITH w0 AS (SELECT x FROM s)", "{0}, w{1} AS (SELECT x FROM w{2} UNION ALL SELECT x + 1 FROM w{2})", levels) +
         fmt::format(" SELECT x FROM w{}", levels);
}

size_t plan_lines(int planner_version, const std::string& query) {
  const auto prepared = prepared_by(planner_version, "EXPLAIN " + query);
  EXPECT_TRUE(prepared) << prepared.error().message();
  return prepared ? static_cast<size_t>(std::ranges::count(std::get<TextResult>(prepared->back().what).text, '\n')) : 0;
}

// Property: a plan that uses a part twice at each level is planned while it is small, and rejected with 54001 when it is not.
TEST(PlanningBudget, shared_plans) {
  EXPECT_EQ(planning_outcome(doubling_with(8)), "planned");
  EXPECT_EQ(planning_outcome(doubling_with(60)), "54001");
  EXPECT_EQ(planning_outcome(
                wrapped("WITH w0 AS (SELECT x FROM s)", "{0}, w{1} AS (SELECT a.x FROM w{2} a JOIN w{2} b ON a.x = b.x)", 60) +
                " SELECT 1"),
            "54001");
  EXPECT_EQ(planning_outcome(wrapped("SELECT 1 FROM s s0", "{0} LEFT JOIN s s{1} ON s{1}.x < s{2}.x", 40), 4), "54001");
  EXPECT_EQ(planning_outcome(wrapped("SELECT 1 FROM s s0", "{0}, LATERAL (SELECT x FROM s WHERE x < s{2}.x) s{1}", 40)), "54001");
  EXPECT_EQ(planning_outcome(wrapped("SELECT x FROM s", "SELECT x FROM s WHERE x NOT IN (SELECT x FROM ({0}) q)", 9)), "planned");
}

// Property: an expression that repeats its argument at each level is rejected, in any clause.
TEST(PlanningBudget, shared_expressions) {
  EXPECT_EQ(planning_outcome("SELECT " + wrapped("x", "nullif({0}, {1})", 8) + " FROM s"), "planned");
  for (const std::string_view pattern : {"nullif({0}, {1})", "({0} BETWEEN 1 AND y)::int", "({0} IN (x, y))::int",
                                         "CASE {0} WHEN 1 THEN 2 WHEN 2 THEN 1 END", "length(concat({0} > 1))"}) {
    const std::string expression = wrapped("x", pattern, 40);
    EXPECT_EQ(planning_outcome("SELECT " + expression + " FROM s"), "54001") << pattern;
    EXPECT_EQ(planning_outcome("SELECT 1 FROM s WHERE " + expression + " = 1"), "54001") << pattern;
  }
}

// Property: a query that is planned twice at each level, here to type its NULL, runs out of budget although its plan fits.
TEST(PlanningBudget, repeated_planning) {
  const auto query = [](int levels) {
    return doubling_with(9) + " UNION ALL " +
           wrapped("SELECT x FROM w9", "SELECT NULL AS x FROM ({0}) q UNION ALL SELECT 1", levels);
  };
  EXPECT_EQ(planning_outcome(query(3)), "planned");
  EXPECT_EQ(planning_outcome(query(40)), "54001");
}

// Property: join ordering visits each nested subquery once.
TEST(PlanningBudget, nested_joins) {
  EXPECT_EQ(planning_outcome(wrapped("SELECT x FROM s", "SELECT q.x FROM ({0}) q JOIN s ON q.x = s.x", 50)), "planned");
}

// Property: the plan grows linearly with the number of correlated subqueries in a clause; planner version 1 keeps its plan.
TEST(PlanningBudget, correlated_subqueries) {
  const auto query = [](int count) {
    return wrapped("SELECT x", "{0}, (SELECT count(*) FROM s i WHERE i.x = o.x + {1}) AS c{1}", count) + " FROM s o";
  };
  EXPECT_LT(plan_lines(kPlannerVersion, query(30)), 30 * plan_lines(kPlannerVersion, query(1)));
  EXPECT_EQ(plan_lines(1, query(1)), plan_lines(4, query(1)));
  EXPECT_GT(plan_lines(1, query(4)), 27 * plan_lines(1, query(1)));
}

// Property: planner version 3 keeps its definition of stddev(). Fails if the guards of version 4 enter the plan of a stored view.
TEST(PlanningBudget, earlier_planner_versions_keep_their_stddev) {
  const auto explain = [](int version) {
    return std::get<TextResult>(prepared_by(version, "EXPLAIN SELECT stddev(x::float8) AS d FROM s").value().back().what).text;
  };
  EXPECT_FALSE(explain(3).contains("abs(")) << explain(3);
  EXPECT_TRUE(explain(4).contains("abs(")) << explain(4);
}

// Property: planner version 5 keeps its numeric logarithm. Fails if the plan text or the digits of a stored view change.
TEST(PlanningBudget, earlier_planner_versions_keep_their_logarithm) {
  const auto explain = [](int version) {
    const std::string query = "EXPLAIN SELECT ln(x::numeric) AS a, ln(2::numeric(38, 37)) AS b FROM s";
    return std::get<TextResult>(prepared_by(version, query).value().back().what).text;
  };
  constexpr std::string_view kExact = "0.6931471805599453094172321214581765681";
  EXPECT_TRUE(explain(5).contains("ln(") && !explain(5).contains(kExact)) << explain(5);
  EXPECT_TRUE(explain(6).contains("ln_v2(") && explain(6).contains(kExact)) << explain(6);
}

// Property: a row that failed in a view of planner version 5 fails again when it is retracted.
TEST(PlanningBudget, earlier_planner_versions_keep_their_failing_casts) {
  for (const auto& [cast, result] : {std::pair("'1e40'::jsonb::float8", "1e+40"), std::pair("'20000102Z'::date", "2000-01-02")}) {
    for (const int version : {5, 6}) {
      const auto prepared = prepared_by(version, fmt::format("EXPLAIN SELECT {} AS a, x FROM s", cast));
      EXPECT_EQ(prepared && std::get<TextResult>(prepared->back().what).text.contains(result), version == 6) << cast;
    }
  }
}

// Property: planner versions 1 and 2 keep their definition of initcap(). Fails if the plan text of a stored view changes.
TEST(PlanningBudget, earlier_planner_versions_keep_their_initcap) {
  const auto explain = [](int version) {
    return std::get<TextResult>(prepared_by(version, "EXPLAIN SELECT initcap(x::text) AS t FROM s").value().back().what).text;
  };
  EXPECT_TRUE(explain(1).contains("initcap(")) << explain(1);
  EXPECT_EQ(explain(2), explain(1));
  EXPECT_TRUE(explain(3).contains("initcap_v2(")) << explain(3);
}

// Property: an object that an earlier release stored is planned regardless of its size.
TEST(PlanningBudget, planner_version_1_has_no_limits) {
  const std::string view = "CREATE VIEW v AS SELECT count(*) FROM (" + doubling_with(13) + ") q";
  EXPECT_EQ(planning_outcome(view), "54001");
  EXPECT_TRUE(prepared_by(1, view));
}

// Property: a large constant is left to execution, where the query's memory limit applies. The total size of INSERT ... VALUES is
// bounded.
TEST(PlanningBudget, large_constants) {
  const auto doubled = prepared_by(kPlannerVersion, wrapped("SELECT 'ab' AS t", "SELECT t || t AS t FROM ({0}) q", 60));
  ASSERT_TRUE(doubled) << doubled.error().message();
  const auto large = prepared_by(kPlannerVersion, "EXPLAIN SELECT repeat('x', 900000000)");
  ASSERT_TRUE(large) << large.error().message();
  EXPECT_TRUE(std::get<TextResult>(large->back().what).text.starts_with("select repeat('x', 900000000)"));
  const std::string table = "CREATE TABLE t (a text); INSERT INTO t VALUES ('')";
  EXPECT_EQ(planning_outcome(table + ", (repeat('x', 900000000))"), "54000");
  EXPECT_EQ(planning_outcome(wrapped(table, "{0}, (repeat('x', 10000000))", 1000)), "54000");
}

// Property: a cancellation ends planning at the next unit of work, with 57014 and an unchanged catalog, and only within its
// scope. Fails if the flag is checked only between statements, or if it affects the planning of stored objects afterwards.
TEST(PlanningBudget, cancellation) {
  std::atomic<bool> is_cancelled = false;
  {
    const PlanningCancelScope scope(is_cancelled);
    EXPECT_EQ(planning_outcome(doubling_with(8)), "planned");
    PlanningBudget budget(1);
    budget.begin_statement(1);
    SourceText text("1");
    text.set_budget(&budget);
    const columnar::ExpressionPtr one = columnar::make_literal({{columnar::TypeKind::kInteger}, int64_t{1}});
    EXPECT_TRUE(check_expression(text, {0, 1}, *one, 1));
    is_cancelled = true;
    EXPECT_FALSE(check_expression(text, {0, 1}, *one, 1));
    for (const std::string& statement :
         {doubling_with(60), std::string("EXPLAIN SELECT 1"), std::string("CREATE TABLE t (x int)")}) {
      Catalog catalog;
      const auto prepared = prepare(statement, catalog);
      ASSERT_FALSE(prepared) << statement;
      EXPECT_EQ(sql_state_of(prepared.error()), SqlState::kQueryCanceled) << statement;
      EXPECT_TRUE(catalog.all().empty());
    }
  }
  EXPECT_EQ(planning_outcome(doubling_with(8)), "planned");
}

}  // namespace
}  // namespace weir::sql
