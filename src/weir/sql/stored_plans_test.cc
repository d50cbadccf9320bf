// The stored form of the plans that the planner makes (streams/stored/stored_plan.h).
#include <algorithm>
#include <regex>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/sql/prepare.h"
#include "weir/streams/stored/plan_fields.h"
#include "weir/streams/stored/stored_plan.h"

namespace weir::sql {
namespace {

using testing::HasSubstr;

constexpr std::string_view kStoredInputs = R"(
  CREATE SOURCE events (id bigint, name text, price numeric, weight float8, tags text[], doc jsonb, at timestamptz,
                        WATERMARK FOR at AS at - INTERVAL '5 seconds') WITH (topic = 'events');
  CREATE TABLE users (id bigint PRIMARY KEY, name text, since timestamptz))";

// What follows CREATE MATERIALIZED VIEW v.
constexpr std::string_view kStoredViews[] = {
    "AS SELECT initcap(name) AS a, sqrt(price) AS b, width_bucket(weight, 0, 1, 3) AS c FROM events WHERE id > 1 OR id < -1",
    "AS SELECT CASE WHEN id IN (1, 2, NULL) THEN 'a' END AS a, coalesce(name, 'b') AS b, concat(id, name) AS c FROM events",
    "AS SELECT name = ANY (tags) AS a, tags::bigint[] AS b, ARRAY[id, 1] AS c, at + INTERVAL '1 month' AS d FROM events",
    R"(AS SELECT TRY_CAST(name AS integer) AS a, '\xff00'::bytea AS b, 'NaN'::float8 AS c, -1.50 AS d FROM events)",
    "AS SELECT id, tag FROM events, unnest(tags) AS tag UNION ALL SELECT id, name FROM users",
    "AS SELECT name, count(DISTINCT id) AS a, array_agg(id ORDER BY at DESC) AS b FROM events GROUP BY 1",
    "AS SELECT min_by(name, at) AS a, approx_percentile(weight, 0.9) AS b, stddev(weight) FILTER (WHERE id > 0) AS c FROM events",
    "AS SELECT e.id, u.name FROM events e LEFT JOIN users u ON e.id = u.id",
    "AS SELECT a.id FROM events a JOIN events b ON a.name = b.name AND b.at BETWEEN a.at AND a.at + INTERVAL '1 hour'",
    "AS SELECT e.id, u.name FROM events e JOIN users FOR SYSTEM_TIME AS OF e.at AS u ON e.id = u.id",
    "AS WITH n AS (SELECT name, count(*) AS n FROM events GROUP BY 1) SELECT a.name FROM n a JOIN n b ON a.n = b.n",
    "AS SELECT id, name FROM users ORDER BY name LIMIT 3",
    "AS SELECT id, sum(price) OVER (ORDER BY at RANGE INTERVAL '1 day' PRECEDING) AS a FROM events",
    "AS SELECT id FROM events WHERE at > now() - INTERVAL '1 hour'",
    "AS SELECT window_end, count(*) FROM TUMBLE(events, at, INTERVAL '1 minute') GROUP BY 1 EMIT ON WINDOW CLOSE",
    "AS SELECT window_end, count(*) FROM HOP(events, at, INTERVAL '1 minute', INTERVAL '1 hour') GROUP BY 1",
    "AS SELECT window_start, name, count(*) FROM SESSION(events, at, INTERVAL '1 minute') GROUP BY 1, 2",
    "WITH (ttl = '1 day') AS SELECT window_start, count(*) FROM TUMBLE(events, at, INTERVAL '1 month') GROUP BY 1",
    "WITH (ttl = '1 day') AS SELECT name, count(*) FROM events GROUP BY 1",
    "WITH (ttl = '1 day') AS SELECT DISTINCT ON (id) id, at FROM events ORDER BY id, at EMIT ON WINDOW CLOSE",
    R"(AS SELECT * FROM events MATCH_RECOGNIZE (PARTITION BY name ORDER BY at MEASURES LAST(b.id) AS last_id
         PATTERN (a+ b) WITHIN INTERVAL '1 hour' DEFINE a AS a.price < 10, b AS b.price >= 10))",
};

Result<streams::PlanPtr> plan_stored_view(std::string_view view, int planner = kPlannerVersion) {
  Catalog catalog;
  WEIR_CHECK(prepare(kStoredInputs, catalog));
  catalog.set_planner_version(planner);
  WEIR_TRY(const std::vector<Prepared> prepared, prepare(fmt::format("CREATE MATERIALIZED VIEW v {}", view), catalog));
  return std::get<CreateMaterializedView>(prepared.back().what).view.plan;
}

std::string stored_view(std::string_view view, int planner = kPlannerVersion) {
  const auto stored = plan_stored_view(view, planner).and_then([](const auto& plan) { return streams::store_plan(*plan); });
  EXPECT_TRUE(stored.has_value()) << view << ": " << stored.error().message();
  return stored.value_or("");
}

Error error_of_edited_plan(std::string stored, std::string_view part, std::string_view replacement) {
  const size_t at = stored.find(part);
  EXPECT_NE(at, std::string::npos) << part << " in " << stored;
  const Result<streams::PlanPtr> loaded =
      streams::load_plan(stored.replace(std::min(at, stored.size()), part.size(), replacement));
  return loaded ? Error(ErrorCode::kNone, "it was loaded") : loaded.error();
}

// Fails if a field is lost, also under the rules of an earlier planner.
TEST(StoredPlans, are_loaded_as_they_were_planned) {
  for (const std::string_view view : kStoredViews) {
    for (int planner = kFirstPlannerVersion; planner <= kPlannerVersion; ++planner) {
      SCOPED_TRACE(fmt::format("planner {}: {}", planner, view));
      const Result<streams::PlanPtr> plan = plan_stored_view(view, planner);
      if (!plan && planner < kPlannerVersion) continue;  // it lacks the feature
      const std::string stored = stored_view(view, planner);
      const Result<streams::PlanPtr> loaded = streams::load_plan(stored);
      ASSERT_TRUE(loaded.has_value()) << loaded.error().message();
      EXPECT_EQ(streams::state_text_of(**loaded), streams::state_text_of(**plan));
      EXPECT_EQ(streams::store_plan(**loaded).value_or(""), stored);
    }
  }
}

TEST(StoredPlans, examples_have_every_method) {
  std::string all;
  for (const std::string_view view : kStoredViews) all += stored_view(view);
  for (const std::string_view method : streams::stored::names_of(streams::StepMethod().what)) {
    EXPECT_TRUE(method.empty() || all.contains(fmt::format(R"("method":{{"{}")", method))) << method;
  }
}

// Fails if a name of the format changes, or a stored plan gets the current kernel instead of its own.
TEST(StoredPlans, keep_their_format_and_their_kernels) {
  constexpr std::string_view kStored =
      R"({"version":1,"contexts":[{"zone":"UTC"}],"schemas":[{"fields":[{"name":"a","type":{"kind":"text"}}]}],"expressions":[)"
      R"({"type":{"kind":"text"},"form":{"literal":{"datum":{"string":"acme™rocket"}}}},)"
      R"({"type":{"kind":"text"},"form":{"call":{"function":"initcap","revision":%,"context":1}},"operands":[1]}],"steps":[)"
      R"({"kind":"view","schema":1},{"kind":"map","schema":1,"inputs":[1],"columns":[2]}]})";
  std::vector<std::string> results;
  for (const char revision : {'1', '2'}) {
    std::string stored(kStored);
    std::ranges::replace(stored, '%', revision);
    const Result<streams::PlanPtr> plan = streams::load_plan(stored);
    ASSERT_TRUE(plan.has_value()) << plan.error().message();
    EXPECT_EQ(streams::store_plan(**plan).value_or(""), stored);
    results.push_back(text_of(columnar::constant(*(*plan)->columns.at(0)).value()));
  }
  EXPECT_THAT(results, testing::ElementsAre("Acme™rocket", "Acme™Rocket"));
}

// The texts of these two plans were equal in planner versions 1 to 4.
TEST(StoredPlans, differ_where_texts_do_not) {
  constexpr std::string_view kView = "AS SELECT last_value(name) OVER (ORDER BY id {}) AS a FROM users";
  EXPECT_NE(stored_view(fmt::format(kView, ""), 4),
            stored_view(fmt::format(kView, "RANGE BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING"), 4));
}

TEST(StoredPlans, of_a_later_release_are_rejected) {
  const std::string stored =
      stored_view("AS SELECT initcap(name) AS a, window_end, count(*) FROM TUMBLE(events, at, INTERVAL '1 hour') GROUP BY 1, 2");
  const std::pair<std::string_view, std::string_view> edits[] = {{R"("version":1)", R"("version":2)"},
                                                                 {R"("revision":2)", R"("revision":3)"},
                                                                 {R"("kind":"group")", R"("kind":"pivot")"},
                                                                 {R"("hash_group")", R"("sorted_group")"},
                                                                 {R"("is_append_only")", R"("is_sorted")"}};
  for (const auto& [part, replacement] : edits)
    EXPECT_EQ(error_of_edited_plan(stored, part, replacement).code(), ErrorCode::kUnsupportedVersion) << replacement;
  EXPECT_THAT(error_of_edited_plan(stored, R"("inputs":[1])", R"("inputs":[9])").message(), HasSubstr("out of range"));
  EXPECT_THAT(error_of_edited_plan(stored, R"("inputs":[1])", R"("inputs":[])").message(), HasSubstr("do not fit"));
}

TEST(StoredPlans, cannot_hold_a_catalog) {
  const Result<streams::PlanPtr> plan = plan_stored_view("AS SELECT format_type(id::integer, NULL) AS a FROM users");
  ASSERT_TRUE(plan.has_value()) << plan.error().message();
  const Result<std::string> stored = streams::store_plan(**plan);
  ASSERT_FALSE(stored.has_value());
  EXPECT_THAT(stored.error().message(), HasSubstr("format_type"));
}

// Property: a damaged plan is rejected, or is loaded and can be stored again. Fails if the loader crashes.
TEST(StoredPlans, survive_damage) {
  const std::regex token(R"("[a-z_0-9]+"|-?[0-9]+|true)");
  Prng random(1);
  size_t rejected = 0;
  for (const std::string_view view : kStoredViews) {
    const std::string stored = stored_view(view);
    const std::vector<std::smatch> tokens(std::sregex_iterator(stored.begin(), stored.end(), token), std::sregex_iterator());
    ASSERT_FALSE(tokens.empty());
    for (int i = 0; i < 200; ++i) {
      const std::smatch& damaged = tokens[random.below(tokens.size())];
      const std::string choices[] = {tokens[random.below(tokens.size())].str(), std::to_string(random.below(12)), "null", "-1"};
      std::string edited = stored;
      edited.replace(static_cast<size_t>(damaged.position()), static_cast<size_t>(damaged.length()), choices[random.below(4)]);
      const Result<streams::PlanPtr> loaded = streams::load_plan(edited);
      rejected += loaded ? 0 : 1;
      EXPECT_TRUE(!loaded || streams::store_plan(**loaded).and_then(streams::load_plan).has_value()) << edited;
    }
  }
  EXPECT_GT(rejected, 1000U);
}

}  // namespace
}  // namespace weir::sql
