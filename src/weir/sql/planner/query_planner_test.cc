// The logical plans of windows, temporal joins, time filters and subqueries. Their rows are checked by tests/sql/queries and
// tests/sql/streaming.
#include "weir/sql/planner/query_planner.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/prepare.h"

namespace weir::sql {
namespace {

using StepKind = PlanNode::Kind;
using KeyColumns = std::optional<std::vector<size_t>>;

constexpr std::string_view kPlannedRelations = R"(
CREATE SOURCE e (k int, v int, at timestamptz, WATERMARK FOR at AS at) WITH (topic = 'e', format = 'json');
CREATE TABLE t (k int, j int, v int, PRIMARY KEY (k, j));
CREATE VIEW firsts AS SELECT DISTINCT ON (k) k, at FROM e ORDER BY k, at;)";

// The query that `text` has as a view, and its printed form.
std::pair<Query, std::string> planned_view(std::string_view text, int version) {
  Catalog catalog;
  catalog.set_planner_version(version);
  WEIR_ASSERT(prepare(kPlannedRelations, catalog).has_value());
  const std::string definition = fmt::format("CREATE VIEW v AS {}", text);
  const SourceText source(definition);
  const auto statement = parse_first_statement(source);
  WEIR_ASSERT(statement.has_value() && statement->has_value(), text);
  const Select& select = std::get<CreateViewStatement>((*statement)->what).query;
  Result<Query> query = QueryPlanner(source, catalog).plan(select);
  WEIR_ASSERT(query.has_value(), query.error().message());
  return {std::move(*query), print(select)};
}

// Also checks that the printed query has the same plan.
Query planned_query(std::string_view text, int version = kPlannerVersion) {
  auto [query, printed] = planned_view(text, version);
  EXPECT_EQ(streams::state_text_of(*planned_view(printed, version).first.plan), streams::state_text_of(*query.plan)) << printed;
  return std::move(query);
}

std::vector<PlanPtr> planned_steps(const PlanPtr& plan, StepKind kind) {
  std::vector<PlanPtr> steps;
  if (plan->kind == kind) steps.push_back(plan);
  for (const PlanPtr& input : plan->inputs) {
    const std::vector<PlanPtr> below = planned_steps(input, kind);
    steps.insert(steps.end(), below.begin(), below.end());
  }
  return steps;
}

PlanPtr only_planned_step(std::string_view text, StepKind kind) {
  const std::vector<PlanPtr> steps = planned_steps(planned_query(text).plan, kind);
  WEIR_ASSERT(steps.size() == 1, text, steps.size());
  return steps.front();
}

KeyColumns planned_key(std::string_view text, int version = kPlannerVersion) {
  Query query = planned_query(text, version);
  return query.is_keyed ? KeyColumns(std::move(query.key)) : std::nullopt;
}

bool has_planned_filter(const PlanPtr& plan) {
  return std::ranges::any_of(planned_steps(plan, StepKind::kMap), [](const PlanPtr& map) { return map->condition != nullptr; });
}

// Property: each spelling of a comparison with now() gives the half-open period in which it is true. Fails if a sign, a side or
// the strictness of a bound is lost.
TEST(QueryPlanner, comparisons_with_now_become_periods) {
  struct Case {
    std::string_view condition;
    std::optional<int64_t> from_us;  // after `at`
    std::optional<int64_t> until_us;
  };
  const Case cases[] = {
      {"at > now() - INTERVAL '1 second'", {}, 1'000'000},
      {"at >= current_timestamp - INTERVAL '1 second'", {}, 1'000'001},
      {"now() + INTERVAL '1 second' >= at", -1'000'000, {}},
      {"at < now()", 1, {}},
      {"at + INTERVAL '1 second' > now()", {}, 1'000'000},
      {"now() - at < INTERVAL '1 second'", {}, 1'000'000},
      {"INTERVAL '1 second' >= at - now()", -1'000'000, {}},
      {"now() BETWEEN at AND at + INTERVAL '1 second'", 0, 1'000'001},
      {"at BETWEEN now() - INTERVAL '1 day' AND now() AND k = 1", 0, 86'400'000'001},
      {"at BETWEEN '2020-01-01' AND now()", 0, {}},
  };
  const auto value_at_zero = [](const ExpressionPtr& bound) -> std::optional<int64_t> {
    if (bound == nullptr) return std::nullopt;
    const ExpressionPtr zero = columnar::make_literal({{columnar::TypeKind::kTimestamptz}, int64_t{0}});
    return std::get<int64_t>(columnar::constant(*bound->substitute({zero})).value().datum);
  };
  for (const Case& one : cases) {
    const PlanPtr filter = only_planned_step(fmt::format("SELECT at FROM e WHERE {}", one.condition), StepKind::kTimeFilter);
    EXPECT_EQ(value_at_zero(filter->valid_from), one.from_us) << one.condition;
    EXPECT_EQ(value_at_zero(filter->valid_until), one.until_us) << one.condition;
  }
}

// Property: a time filter precedes a join and follows other filters. Fails if either stores rows that cannot be in the result.
TEST(QueryPlanner, time_filters_are_pushed_below_joins) {
  const PlanPtr filter = only_planned_step("SELECT * FROM (SELECT e.v FROM e, t WHERE e.k = t.k AND at > now()) AS s WHERE v > 0",
                                           StepKind::kTimeFilter);
  EXPECT_TRUE(planned_steps(filter, StepKind::kJoin).empty());
  EXPECT_TRUE(has_planned_filter(filter));
}

// Property: the group of a session reads its window step directly, and only conditions on other keys pass it. Fails if a
// condition on a bound removes rows before the sessions are formed.
TEST(QueryPlanner, sessions_are_formed_by_their_group) {
  const std::string_view text = "SELECT k, window_end FROM SESSION(e, at, '1 minute') {} GROUP BY k, window_end {}";
  const auto group_with = [&](std::string_view where, std::string_view having) {
    PlanPtr group = only_planned_step(fmt::format(fmt::runtime(text), where, having), StepKind::kGroup);
    EXPECT_EQ(group->inputs[0]->window_kind, PlanNode::WindowKind::kSession);
    return group;
  };
  EXPECT_TRUE(has_planned_filter(group_with("WHERE 1 / v > 0", "")));
  EXPECT_TRUE(has_planned_filter(group_with("", "HAVING k > 0")));
  EXPECT_FALSE(has_planned_filter(group_with("", "HAVING window_end > '2020-01-01'")));
}

// Property: the direction of an ASOF join does not depend on the order of the operands, and WHERE does not change which row is
// the nearest. Fails if a condition of WHERE filters the right input or becomes a key.
TEST(QueryPlanner, as_of_joins_keep_their_right_input) {
  const PlanPtr join = only_planned_step(
      "SELECT b.v FROM e a ASOF JOIN e b ON a.k = b.k AND b.at < a.at WHERE b.v > 0 AND a.v = b.v", StepKind::kJoin);
  const streams::TemporalMatch match = join->temporal.value_or(streams::TemporalMatch{});
  EXPECT_TRUE(match.is_strict);
  EXPECT_FALSE(match.is_forward);
  EXPECT_EQ(join->join_keys.size(), 1U);
  EXPECT_FALSE(has_planned_filter(join->inputs[1]));

  const PlanPtr lookup = only_planned_step(
      "SELECT t.v FROM e LEFT JOIN t FOR SYSTEM_TIME AS OF at ON t.j = e.v AND t.v = e.v AND t.k = e.k AND t.v > 0",
      StepKind::kJoin);
  EXPECT_EQ(lookup->inputs[1]->kind, StepKind::kUpsert);
  ASSERT_EQ(lookup->join_keys.size(), 2U);
  EXPECT_EQ(lookup->join_keys[0].right->text(), "k");
  EXPECT_NE(lookup->condition, nullptr);
}

// Property: a query has a key exactly if some of its columns identify a row. Fails if a view would store two rows under one key,
// or cannot feed a sink.
TEST(QueryPlanner, derives_keys) {
  using Key = std::vector<size_t>;
  EXPECT_EQ(planned_key("SELECT k, window_start, window_end FROM CUMULATE(firsts, at, '1 hour', '1 day')"), (Key{0, 2}));
  EXPECT_EQ(planned_key("SELECT k, window_start FROM CUMULATE(firsts, at, '1 hour', '1 day', 'Asia/Tokyo')"), std::nullopt);
  EXPECT_EQ(planned_key("SELECT e.v, f.k FROM firsts f ASOF LEFT JOIN e ON f.at <= e.at"), Key{1});
  EXPECT_EQ(planned_key("SELECT f.k FROM firsts f JOIN t FOR SYSTEM_TIME AS OF proctime() ON t.k = f.k"), std::nullopt);
  EXPECT_EQ(planned_key("SELECT k FROM e GROUP BY k HAVING max(at) < now()"), Key{0});
  EXPECT_EQ(planned_key("SELECT k, j, grouping(k) FROM t GROUP BY CUBE (k, j)"), std::nullopt);
  EXPECT_EQ(planned_key("SELECT k, j, grouping(j, k), count(*) FROM t GROUP BY CUBE (k, j)"), (Key{0, 1, 2}));
  EXPECT_EQ(planned_key("SELECT * FROM t a FULL JOIN (SELECT k, j FROM t) b USING (j, k)"), (Key{0, 1}));
}

// Property: a query has the same key as in planner version 4. Fails if a new alert without KEY would fire at other times.
TEST(QueryPlanner, keeps_the_keys_of_version_4) {
  for (const std::string_view text : {
           "SELECT k, v FROM (SELECT *, row_number() OVER (PARTITION BY k) AS n FROM e) r WHERE n = 1",
           "SELECT t.k, j, f.at FROM t LEFT JOIN firsts f ON f.k = t.k AND f.k > t.v",
           "SELECT t.k, j, f.at FROM t LEFT JOIN firsts f ON f.k = t.k AND f.k > 0",
           "SELECT t.k, j, f.at FROM t JOIN firsts f ON (f.k = t.k AND v = 1) OR (f.k = t.k AND v = 2)",
       }) {
    EXPECT_EQ(planned_key(text), planned_key(text, 4)) << text;
  }
}

// Property: from version 5 on, every join has a key, and a subquery that is correlated by equalities does not read the outer
// relation again. Fails if the outer values are taken from a cross product, or the plan of an older view changes.
TEST(QueryPlanner, subqueries_respect_join_conditions) {
  const auto cross_joins = [](std::string_view text, int version) {
    return std::ranges::count_if(planned_steps(planned_query(text, version).plan, StepKind::kJoin),
                                 [](const PlanPtr& join) { return join->join_keys.empty(); });
  };
  for (const std::string_view text : {
           "SELECT a.v FROM e a, e b WHERE a.k = b.k AND EXISTS (SELECT FROM t WHERE k = a.k AND v > b.v)",
           "SELECT a.v FROM e a, e b WHERE (a.k = b.k AND a.v = 1) OR (a.k = b.k AND b.v = 2)",
           "SELECT a.v FROM e a, e b, e c WHERE a.v < b.v AND a.k = c.k AND b.at = c.at",
           "SELECT v FROM e WHERE v = (SELECT max(v) FROM t)",
       }) {
    EXPECT_EQ(cross_joins(text, 5), 0) << text;
    EXPECT_GT(cross_joins(text, 4), 0) << text;
  }
  for (const std::string_view text : {
           "SELECT v FROM e WHERE NOT EXISTS (SELECT FROM t WHERE k = e.k)",
           "SELECT v FROM e WHERE v IN (SELECT v FROM t WHERE k = e.k)",
           "SELECT v FROM e WHERE v > (SELECT 2 * avg(v) FROM t WHERE k = e.k)",
           "SELECT l.j FROM e, LATERAL (SELECT j FROM t WHERE k = e.k ORDER BY v LIMIT 3) l",
       }) {
    EXPECT_EQ(planned_steps(planned_query(text).plan, StepKind::kSource).size(), 2U) << text;
  }
}

}  // namespace
}  // namespace weir::sql
