// Tests of how precise the derived lags are, and of the messages that follow from them. tests/sql/streaming/random_lags.h checks
// that they hold.
#include "weir/sql/optimizer/column_lags.h"

#include <string>
#include <string_view>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/optimizer/dataflow_times.h"
#include "weir/streams/sink/key_tracking.h"

namespace weir::sql {
namespace {

class ColumnLagsTest : public testing::Test {
 protected:
  static Prepared last_of(const std::string& sql, int planner = kPlannerVersion) {
    Catalog catalog;
    catalog.set_planner_version(planner);
    const auto all = prepare(R"(
      CREATE SOURCE e (k int, at timestamptz, WATERMARK FOR at AS at) WITH (topic = 'e');
      CREATE TABLE t (k int PRIMARY KEY, at timestamptz, WATERMARK FOR at AS at);
      CREATE VIEW pairs AS SELECT a.at FROM e a JOIN e b USING (k);
      CREATE VIEW near AS SELECT a.at FROM e a JOIN e b ON a.k = b.k AND b.at <= a.at + INTERVAL '3 hours';)" +
                                 sql,
                             catalog);
    EXPECT_TRUE(all) << all.error().message();
    return all.value().back();
  }
  static DataflowTimes times_of(std::string_view rest, int planner = kPlannerVersion) {
    return *object_of(last_of(fmt::format("CREATE MATERIALIZED VIEW v {}", rest), planner))->times;
  }
  static std::string daily(std::string_view input) {
    return fmt::format("AS SELECT window_end, count(*) FROM TUMBLE({}, at, INTERVAL '1 day') GROUP BY 1", input);
  }
};

// Property: a column keeps a lag wherever its age is bounded. Fails if windows on such a column would keep their state forever.
TEST_F(ColumnLagsTest, lags_are_precise) {
  constexpr int64_t kNone = -1;
  const std::pair<std::string_view, int64_t> hours[] = {
      {"AS SELECT at FROM pairs", kNone},
      {"AS SELECT at FROM t", kNone},
      {"AS SELECT at FROM near UNION ALL SELECT at FROM e", 3},
      {"AS SELECT date_trunc('day', at) FROM near", 27},
      {"AS SELECT at AT TIME ZONE 'Asia/Tokyo' FROM e", 26},
      {"AS SELECT b.at FROM e a FULL JOIN e b ON a.k = b.k AND b.at >= a.at - INTERVAL '2 hours'", 2},
      {"AS SELECT e.at FROM e JOIN t FOR SYSTEM_TIME AS OF e.at USING (k)", 0},
      {"AS SELECT e.at FROM e JOIN t USING (k)", kNone},
      {"AS SELECT at FROM e JOIN (VALUES (1), (2)) AS c (k) USING (k)", 0},
      {"AS SELECT DISTINCT ON (k) at FROM e ORDER BY k, at", 0},
      {"AS SELECT DISTINCT ON (k) at FROM e ORDER BY k, at DESC", kNone},
      {"AS SELECT at, lag(k) OVER w, sum(k) OVER w FROM e WINDOW w AS (ORDER BY at)", 0},
      {"AS SELECT at, lead(k) OVER (ORDER BY at) FROM e", kNone},
      {"AS SELECT at FROM t WHERE at > now() - INTERVAL '4 hours'", 4},
      {"WITH (ttl = '5 hours') AS SELECT at FROM pairs", 5},
      {"WITH (ttl = '5 hours') AS SELECT DISTINCT ON (k) at FROM e ORDER BY k, at DESC", 5},
  };
  for (const auto& [view, expected] : hours) {
    const std::optional<ColumnLag> lag = times_of(view).lags.columns.front();
    EXPECT_EQ(lag ? lag->lag_us / 3'600'000'000 : kNone, expected) << view;
  }
}

// Property: CREATE warns exactly if the user's options close state too early.
TEST_F(ColumnLagsTest, closing_early_warns) {
  EXPECT_THAT(times_of(daily("pairs")).notice, testing::HasSubstr("never closes its windows on column \"at\""));
  EXPECT_EQ(times_of(daily("pairs")).warning, "");
  EXPECT_NE(times_of(daily("pairs") + " EMIT ON WINDOW CLOSE").warning, "");
  EXPECT_NE(times_of("WITH (allowed_lateness = '1 day') " + daily("t")).warning, "");
  EXPECT_EQ(times_of(daily("near") + " EMIT ON WINDOW CLOSE").warning, "");
  const std::string reader = "; CREATE SINK s AS SELECT * FROM v EMIT ON WINDOW CLOSE";
  EXPECT_NE(times_of(daily("pairs") + reader).warning, "");
  EXPECT_EQ(times_of(daily("e") + reader).warning, "");
}

// Property: an object of an earlier planner warns only if a rebuild would correct it.
TEST_F(ColumnLagsTest, affected_old_plans_warn) {
  for (int planner = kFirstPlannerVersion; planner <= 5; ++planner) {
    EXPECT_NE(times_of(daily("pairs"), planner).outdated, "") << planner;
    EXPECT_EQ(times_of(daily("near"), planner).outdated, "") << planner;
  }
  const std::string lookup = "AS SELECT e.at FROM e JOIN t FOR SYSTEM_TIME AS OF e.at USING (k)";
  EXPECT_EQ(times_of(lookup, 5).outdated, "");
  EXPECT_NE(times_of(lookup + " EMIT ON WINDOW CLOSE", 5).outdated, "");
  EXPECT_EQ(times_of(lookup + " EMIT ON WINDOW CLOSE").outdated, "");
}

// Property: a sink lists its keys unless only that list would grow without bound.
TEST_F(ColumnLagsTest, sinks_do_not_list_keys_that_close) {
  const auto tracks = [](const std::string& rest) {
    const Prepared prepared = last_of("CREATE SINK s " + rest);
    EXPECT_TRUE(std::get<CreateSink>(prepared.what).sink.key) << rest;
    return streams::should_track_keys(std::get<CreateSink>(prepared.what).sink);
  };
  EXPECT_FALSE(tracks("AS SELECT DISTINCT k, at FROM e"));
  EXPECT_FALSE(tracks("AS SELECT DISTINCT ON (at) k, at FROM e ORDER BY at, k"));
  EXPECT_FALSE(tracks("AS SELECT at, max(n) FROM (SELECT k, at, count(*) AS n FROM e GROUP BY 1, 2) AS c GROUP BY at"));
  EXPECT_FALSE(tracks(daily("e")));
  EXPECT_TRUE(tracks(daily("pairs")));
  EXPECT_TRUE(tracks("AS SELECT k, count(*) FROM (SELECT DISTINCT k, at FROM e) AS d GROUP BY k"));
  EXPECT_TRUE(tracks("AS SELECT k, count(*) FROM e GROUP BY k WITH (ttl = '1 day')"));
}

// Property: CREATE warns exactly if a ttl cannot shorten that of its input.
TEST_F(ColumnLagsTest, ineffective_ttl_warns) {
  const std::string reader = "; CREATE MATERIALIZED VIEW r WITH (ttl = '2 hours') AS SELECT * FROM v";
  const std::string counts = " AS SELECT k, count(*) FROM e GROUP BY k";
  EXPECT_THAT(times_of("WITH (ttl = '3 hours')" + counts + reader).warning, testing::HasSubstr("longer than its ttl"));
  EXPECT_EQ(times_of("WITH (ttl = '2 hours')" + counts + reader).warning, "");
  EXPECT_EQ(times_of("WITH (ttl = '3 hours') AS SELECT k, at FROM e" + reader).warning, "");
}

}  // namespace
}  // namespace weir::sql
