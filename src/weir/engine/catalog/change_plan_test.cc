#include "weir/engine/catalog/change_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/job/job_layout.h"

namespace weir::engine {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class ChangePlanTest : public testing::Test {
 protected:
  // Returns the dataflows that start without state. The objects are serialized and parsed again, as in a restart.
  Names execute(const std::string& sql, const std::string& unit = "", const std::string& user = "") {
    RemainingObjects rest = without_unit(objects_, unit, user, sql::outline_of(sql).creates);
    const auto prepared = sql::prepare(sql, rest.catalog);
    EXPECT_TRUE(prepared) << prepared.error().message();
    const Owners owners{.author = {.name = user, .host = "", .user = {}}, .new_owners = {}};
    const Names defined = apply_statements(prepared.value(), {.unit = unit}, owners, rest);
    ChangePlan plan = plan_change(objects_, std::move(rest.file), defined, 1).value();
    apply_pauses(*prepared, plan.next.file);
    normalize_jobs(plan.next);
    origins_.clear();
    for (const auto& [job, origin] : job_origins(objects_, plan.next)) origins_[job] = origin.job;
    objects_ = Objects::of(parse_objects_file(text_of(plan.next.file)).value());
    EXPECT_THAT(objects_.invalid, IsEmpty());
    return plan.new_dataflows;
  }
  // Makes the objects those of an earlier release.
  void set_planner_version(int version) {
    ObjectsFile file = objects_.file;
    for (ObjectEntry& entry : file.objects) entry.planner = version;
    objects_ = Objects::of(std::move(file));
  }
  int planner(std::string_view name) const { return objects_.entry(name)->planner; }
  uint64_t job(std::string_view name) const { return objects_.entry(name)->job; }

  Objects objects_;
  std::map<uint64_t, uint64_t> origins_;
};

std::string sales_source(const std::string& more = "") {
  return "CREATE SOURCE s (" + more + "k text, v int) WITH (topic = 's');";
}
constexpr const char* kSums = "CREATE MATERIALIZED VIEW sums AS SELECT k, sum(v) AS v FROM s GROUP BY k;";

// Property: a new column rebuilds only the views that read it; the others keep the declaration that their state was planned from.
TEST_F(ChangePlanTest, a_new_column_rebuilds_only_its_readers) {
  const std::string views = std::string(kSums) + "CREATE MATERIALIZED VIEW everything AS SELECT * FROM s";
  execute(sales_source() + views, "file");
  const std::string signature = state_signature(*objects_.dataflow("sums"));
  EXPECT_THAT(execute(sales_source("note text, ") + views, "file"), ElementsAre("everything"));
  EXPECT_EQ(state_signature(*objects_.dataflow("sums")), signature);
  EXPECT_THAT(execute("CREATE OR REPLACE SOURCE s (note text, k text, v bigint) WITH (topic = 's')"),
              ElementsAre("everything", "sums"));
}

// Property: replacing a view rebuilds its readers in the same job. A follower keeps its state unless the columns change, and
// never joins the view's job, where an alert would see the view's history.
TEST_F(ChangePlanTest, followers_survive_a_replacement) {
  execute(sales_source() + kSums + "CREATE MATERIALIZED VIEW beside AS SELECT max(v) FROM sums");
  execute("CREATE ALERT later AS SELECT k FROM sums WHERE v > 5");
  EXPECT_THAT(objects_.dataflow("later")->sources, IsEmpty());
  EXPECT_THAT(execute("CREATE OR REPLACE MATERIALIZED VIEW sums AS SELECT k, sum(v + 1) AS v FROM s GROUP BY k"),
              ElementsAre("beside", "sums"));
  EXPECT_EQ(job("beside"), job("sums"));
  EXPECT_EQ(objects_.entry("sums")->serving_job(), 1U);
  EXPECT_THAT(execute("CREATE OR REPLACE MATERIALIZED VIEW sums AS SELECT k, sum(v) AS v, count(*) FROM s GROUP BY k"),
              ElementsAre("beside", "later", "sums"));
  EXPECT_NE(job("later"), job("sums"));
  EXPECT_THAT(objects_.dataflow("later")->sources, IsEmpty());
  EXPECT_EQ(objects_.entry("sums")->serving_job(), 1U);
}

// Property: an alert that is created with its view reads the source.
TEST_F(ChangePlanTest, an_alert_recomputes_the_view_of_its_text) {
  execute(sales_source() + kSums + "CREATE ALERT high AS SELECT k FROM sums WHERE v > 5");
  EXPECT_THAT(objects_.dataflow("high")->views, IsEmpty());
  EXPECT_EQ(objects_.dataflow("high")->sources.size(), 1U);
}

// Property: a paused view and its readers move to a new job, which gets the state of the old job.
TEST_F(ChangePlanTest, a_paused_view_is_split_off) {
  execute(sales_source() + kSums +
          "CREATE MATERIALIZED VIEW best AS SELECT max(v) FROM sums; CREATE MATERIALIZED VIEW other AS SELECT count(*) FROM s");
  EXPECT_THAT(execute("ALTER MATERIALIZED VIEW sums PAUSE"), IsEmpty());
  EXPECT_EQ(job("other"), 1U);
  EXPECT_EQ(job("best"), job("sums"));
  EXPECT_THAT(origins_, ElementsAre(std::pair(job("sums"), 1U)));
  EXPECT_EQ(jobs_of(objects_).at(job("sums")).paused.size(), 2U);
  EXPECT_THAT(jobs_of(objects_).at(1).paused, IsEmpty());
}

// Property: a replacement that makes two jobs read each other splits them.
TEST_F(ChangePlanTest, jobs_do_not_follow_each_other) {
  execute(sales_source() + "CREATE MATERIALIZED VIEW a AS SELECT k, v FROM s");
  execute("CREATE MATERIALIZED VIEW b AS SELECT k, v FROM a; CREATE MATERIALIZED VIEW z AS SELECT k, v + 1 AS v FROM s");
  EXPECT_THAT(execute("CREATE OR REPLACE MATERIALIZED VIEW a AS SELECT k, v FROM z"), ElementsAre("a"));
  EXPECT_NE(job("b"), job("z"));
  EXPECT_THAT(origins_, ElementsAre(std::pair(job("b"), job("z"))));
}

// Property: a unit replaces only its own user's objects.
TEST_F(ChangePlanTest, units_of_different_users_do_not_collide) {
  execute(sales_source() + kSums, "views.sql", "User:alice");
  execute("CREATE VIEW one AS SELECT k FROM s", "views.sql", "User:bob");
  EXPECT_NE(objects_.entry("sums"), nullptr);
  execute(sales_source(), "views.sql", "User:alice");
  EXPECT_EQ(objects_.entry("sums"), nullptr);
  EXPECT_NE(objects_.entry("one"), nullptr);
}

constexpr const char* kBestSales = "CREATE MATERIALIZED VIEW best AS SELECT v FROM s ORDER BY v DESC LIMIT 3;";

// Property: an object of an earlier planner keeps its plan when it is reloaded or reworded, and a new follower expects the layout
// that it really has. Fails if the view is rebuilt, or if the catalog describes a plan of the current planner.
TEST_F(ChangePlanTest, an_old_object_keeps_its_planner_with_its_state) {
  execute(sales_source() + kBestSales, "file");
  const std::string current = state_signature(*objects_.dataflow("best"));
  set_planner_version(4);
  const std::string stored = state_signature(*objects_.dataflow("best"));
  ASSERT_NE(stored, current);
  EXPECT_THAT(execute(sales_source() + kBestSales, "file"), IsEmpty());
  EXPECT_THAT(
      execute(sales_source("note text, ") + "CREATE MATERIALIZED VIEW best AS select v from s order by v desc limit 3", "file"),
      IsEmpty());
  EXPECT_EQ(planner("best"), 4);
  EXPECT_EQ(state_signature(*objects_.dataflow("best")), stored);
  execute("CREATE MATERIALIZED VIEW later AS SELECT max(v) FROM best");
  EXPECT_THAT(objects_.dataflow("later")->views,
              ElementsAre(streams::layout_of(std::get<streams::ViewDefinition>(objects_.dataflow("best")->definition))));
}

// Property: an old object moves to the current planner when a plain view below it is replaced, and so does a follower whose
// upstream layout changes as a result. Fails if planner 4 is given a session window, or the follower can never attach.
TEST_F(ChangePlanTest, a_rebuilt_object_moves_to_the_current_planner) {
  execute(sales_source() +
          "CREATE VIEW p AS SELECT k, count(*) AS n FROM s GROUP BY k; CREATE MATERIALIZED VIEW m AS SELECT n FROM p;" + kSums);
  execute("CREATE MATERIALIZED VIEW later AS SELECT sum(n) FROM m");
  set_planner_version(4);
  EXPECT_THAT(execute("CREATE OR REPLACE VIEW p AS SELECT k, count(*) AS n FROM SESSION(s, _timestamp, INTERVAL '1 minute') "
                      "GROUP BY k, window_start"),
              ElementsAre("later", "m"));
  EXPECT_EQ(planner("m"), sql::kPlannerVersion);
  EXPECT_EQ(planner("later"), sql::kPlannerVersion);
  EXPECT_EQ(planner("sums"), 4);
}

// Property: a view that the current planner would leave open is not rebuilt by its file, but is by stating the default lateness.
TEST_F(ChangePlanTest, windows_without_a_watermark_keep_their_plan) {
  const auto file = [](const std::string& options) {
    return sales_source() +
           "CREATE VIEW p AS SELECT a._timestamp AS at FROM s a JOIN s b USING (k); CREATE MATERIALIZED VIEW m " + options +
           " AS SELECT window_end, count(*) FROM TUMBLE(p, at, '1 day') GROUP BY 1";
  };
  execute(file(""), "file");
  set_planner_version(5);
  EXPECT_THAT(execute(file(""), "file"), IsEmpty());
  EXPECT_THAT(execute(file("/* reworded */"), "file"), IsEmpty());
  EXPECT_EQ(planner("m"), 5);
  EXPECT_THAT(execute(file("WITH (allowed_lateness = '1 day')"), "file"), ElementsAre("m"));
  EXPECT_THAT(execute(file(""), "file"), ElementsAre("m"));
}

// Property: a follower whose windows close by a lag of its view is rebuilt with it. Fails if it would skip the difference.
TEST_F(ChangePlanTest, a_follower_that_relies_on_a_lag_is_rebuilt) {
  const std::string hourly = "MATERIALIZED VIEW h AS SELECT date_trunc('hour', _timestamp) AS at, sum(v) AS v FROM s ";
  execute(sales_source() + "CREATE " + hourly + "GROUP BY 1");
  execute("CREATE MATERIALIZED VIEW daily AS SELECT window_end, sum(v) FROM TUMBLE(h, at, '1 day') GROUP BY 1");
  execute("CREATE MATERIALIZED VIEW top AS SELECT * FROM h ORDER BY v LIMIT 1");
  EXPECT_THAT(execute("CREATE OR REPLACE " + hourly + "WHERE v > 0 GROUP BY 1"), ElementsAre("daily", "h"));
}

// Property: a join keeps its state when its source gains a column, although its physical plan would have another text.
TEST_F(ChangePlanTest, a_join_survives_a_new_column) {
  const std::string views = "CREATE MATERIALIZED VIEW pairs AS SELECT a.v, b.v AS w FROM s a JOIN s b USING (k)";
  execute(sales_source() + views, "file");
  EXPECT_THAT(execute(sales_source("note text, ") + views, "file"), IsEmpty());
}

// Property: an alert that recomputes a view is rebuilt when the view's options change.
TEST_F(ChangePlanTest, an_alert_follows_the_options_of_its_view) {
  const auto file = [](const std::string& ttl) {
    return sales_source() + "CREATE MATERIALIZED VIEW sums WITH (ttl = '" + ttl +
           "') AS SELECT k, sum(v) AS v FROM s GROUP BY k;" + "CREATE ALERT high AS SELECT k FROM sums WHERE v > 5";
  };
  execute(file("1 day"), "file");
  EXPECT_THAT(execute(file("2 days"), "file"), ElementsAre("high", "sums"));
}

// Property: a view keeps its state only if its options are equal, however they are written.
TEST_F(ChangePlanTest, other_options_rebuild_a_view) {
  const auto file = [](const std::string& options) {
    return sales_source() + "CREATE MATERIALIZED VIEW sums " + options + " AS SELECT k, sum(v) AS v FROM s GROUP BY k";
  };
  execute(file(""), "file");
  set_planner_version(4);
  EXPECT_THAT(execute(file("WITH (allowed_lateness = '1 day')"), "file"), IsEmpty());
  EXPECT_THAT(execute(file("WITH (ttl = '1 day')"), "file"), ElementsAre("sums"));
  EXPECT_THAT(execute(file("WITH (ttl = '24 hours')"), "file"), IsEmpty());
  EXPECT_THAT(execute(file("WITH (ttl = '2 days')"), "file"), ElementsAre("sums"));
  EXPECT_THAT(execute(file("WITH (ttl = '2 days', allowed_lateness = '1 hour')"), "file"), ElementsAre("sums"));
}

// Property: a follower whose Top-N discards rows is rebuilt with an append-only view. Fails if it would receive retractions.
TEST_F(ChangePlanTest, a_follower_that_cannot_retract_is_rebuilt) {
  execute(sales_source() + "CREATE MATERIALIZED VIEW large AS SELECT k, v FROM s WHERE v > 1");
  execute("CREATE MATERIALIZED VIEW top AS SELECT v FROM large ORDER BY v LIMIT 3");
  execute("CREATE SINK forwarded FROM large");
  EXPECT_THAT(execute("CREATE OR REPLACE MATERIALIZED VIEW large AS SELECT k, v FROM s WHERE v > 2"),
              ElementsAre("large", "top"));
}

// Property: an index rebuilds nothing, keeps its generated name, survives a reload of its view, and is dropped with it.
TEST_F(ChangePlanTest, an_index_goes_with_its_view) {
  execute(sales_source() + kSums, "file");
  EXPECT_THAT(execute("CREATE INDEX ON sums (v); CREATE INDEX ON sums (v); DROP INDEX sums_v_idx"), IsEmpty());
  EXPECT_THAT(execute(sales_source() + kSums, "file"), IsEmpty());
  ASSERT_EQ(objects_.catalog.indexes_of("sums").size(), 1U);
  EXPECT_EQ(objects_.catalog.indexes_of("sums").front()->text, "CREATE INDEX sums_v_idx1 ON sums (v)");
  execute(sales_source(), "file");
  EXPECT_EQ(objects_.file.objects.size(), 1U);
}

// Property: a stored reader of weir.views keeps the columns of its planner version, and late_topic rebuilds nothing. Fails if an
// upgrade changes the layout of stored rows, or if a pinned plan misses the option.
TEST_F(ChangePlanTest, stored_plans_keep_their_state_with_late_topics_and_watermark_columns) {
  execute(sales_source() + kSums + "CREATE MATERIALIZED VIEW before AS SELECT * FROM weir.views");
  set_planner_version(5);
  execute("CREATE MATERIALIZED VIEW after AS SELECT * FROM weir.views");
  EXPECT_EQ(objects_.dataflow("before")->views.at(0).schema->fields.size(), 12U);
  EXPECT_EQ(objects_.dataflow("after")->views.at(0).schema->fields.size(), 15U);
  EXPECT_THAT(execute("CREATE OR REPLACE SOURCE s (note text, k text, v int) WITH (topic = 's', late_topic = 'l')"), IsEmpty());
  EXPECT_THAT(objects_.dataflow("sums")->late.routes, ElementsAre(streams::LateRoute{"s", "s", "l"}));
}

// Property: so does a stored reader of weir.connectors. Fails if an upgrade adds failing_since to its stored rows.
TEST_F(ChangePlanTest, stored_readers_of_connectors_keep_their_columns) {
  execute("CREATE MATERIALIZED VIEW before AS SELECT * FROM weir.connectors");
  set_planner_version(7);
  execute("CREATE MATERIALIZED VIEW after AS SELECT * FROM weir.connectors");
  EXPECT_EQ(objects_.dataflow("before")->views.at(0).schema->fields.size(), 12U);
  EXPECT_EQ(objects_.dataflow("after")->views.at(0).schema->fields.size(), 13U);
}

}  // namespace
}  // namespace weir::engine
