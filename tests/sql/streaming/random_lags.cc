#include "random_lags.h"

#include <algorithm>
#include <ranges>
#include <span>

#include <fmt/format.h>

#include "weir/columnar/time/time_text.h"
#include "weir/sql/optimizer/dataflow_times.h"
#include "weir/sql/optimizer/time_columns.h"

namespace weir::replay {
namespace {

constexpr int64_t kLagHourUs = int64_t{3600} * 1'000'000;
constexpr int kLagEpochs = 30;
constexpr int kLagViewsMax = 4;
constexpr int kAssumingPlannerVersion = 5;

constexpr std::string_view kLagSources = R"(
CREATE SOURCE e (k int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '20 hours') WITH (topic = 'e');
CREATE SOURCE f (k int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '20 hours') WITH (topic = 'f');
CREATE TABLE t (k int PRIMARY KEY, at timestamptz, WATERMARK FOR at AS at - INTERVAL '20 hours');
CREATE VIEW v0 AS SELECT k, at AS a, at AS b FROM e;
CREATE VIEW v1 AS SELECT k, at AS a, at AS b FROM f;
)";

// Each has the columns k, a and b, like its inputs {x} and {y}. {n} and {m} are intervals.
constexpr std::string_view kLagQueries[] = {
    "SELECT k, b AS a, a AS b FROM {x}",
    "SELECT k, a - {n} AS a, b + {m} AS b FROM {x}",
    "SELECT k, date_trunc('week', a) AS a, date_bin({n}, b, '2020-01-01') AS b FROM {x}",
    "SELECT k, a - INTERVAL '1 month' AS a, (b AT TIME ZONE 'America/Adak')::date::timestamptz AS b FROM {x}",
    "SELECT k, at AS a, at AS b FROM t",
    "SELECT * FROM {x} UNION ALL SELECT * FROM {y}",
    "SELECT DISTINCT k, a, b FROM {x}",
    "SELECT count(*)::int AS k, a, b FROM {x} GROUP BY a, b",
    "SELECT n AS k, a, b FROM {x}, unnest(ARRAY[k, 1]) AS n",
    "SELECT k, a, b FROM {x} JOIN (VALUES (0), (1)) AS c (k) USING (k)",
    "SELECT k, x.a, y.a AS b FROM {x} AS x {join} (SELECT * FROM v1 WHERE extract(hour FROM a) < 4) AS y USING (k)",
    "SELECT x.k, x.a, y.a AS b FROM {x} AS x {join} {y} AS y ON x.k = y.k AND y.a BETWEEN x.a - {n} AND x.a + {m}",
    "SELECT x.k, x.a, x.b FROM {x} AS x {join} {y} AS y ON x.k = y.k AND y.a BETWEEN x.a AND x.a + {m}",
    "SELECT x.k, x.a, x.b FROM {x} AS x {join} {y} AS y ON x.a = y.a AND x.b = y.b",
    "SELECT x.k, x.b AS a, y.b FROM {x} AS x {join} {y} AS y ON x.k = y.k AND x.a = y.a",
    "SELECT x.k, x.a, y.a AS b FROM {x} AS x ASOF LEFT JOIN {y} AS y ON x.k = y.k AND x.a >= y.a",
    "SELECT x.k, x.a, y.a AS b FROM {x} AS x ASOF JOIN {y} AS y ON x.k = y.k AND x.a < y.a",
    "SELECT x.k, a, b FROM {x} AS x LEFT JOIN t FOR SYSTEM_TIME AS OF x.a ON x.k = t.k",
    "SELECT x.k, a, t.at AS b FROM {x} AS x JOIN t FOR SYSTEM_TIME AS OF now() ON x.k = t.k",
    "SELECT DISTINCT ON (k) * FROM {x} ORDER BY k, a, b",
    "SELECT DISTINCT ON (k) * FROM {x} ORDER BY k, a DESC, b",
    "SELECT DISTINCT ON (a) * FROM {x} ORDER BY a, k, b",
    "SELECT lag(k) OVER (ORDER BY a, b, k) AS k, a, b FROM {x}",
    "SELECT lead(k) OVER (PARTITION BY k ORDER BY a, b) AS k, a, b FROM {x}",
    "SELECT (count(*) OVER (PARTITION BY k ORDER BY a RANGE {n} PRECEDING))::int AS k, a, b FROM {x}",
    "SELECT (count(*) OVER (ORDER BY a RANGE BETWEEN CURRENT ROW AND {n} FOLLOWING))::int AS k, a, b FROM {x}",
    "SELECT * FROM {x} WHERE a > now() - {n}",
    "SELECT * FROM {x} WHERE a < now() - {n}",
};
constexpr std::string_view kLagWindowQueries[] = {
    "SELECT k, window_end AS a, b FROM {window}",
    "SELECT count(*)::int AS k, window_start AS a, window_end AS b FROM {window} GROUP BY 2, 3",
    "SELECT count(*)::int AS k, window_end AS b, b AS a FROM {window} GROUP BY 2, 3",
    "SELECT k, window_end AS a, window_start AS b FROM SESSION({x}, a, {n}) GROUP BY 1, 2, 3",
};
constexpr std::string_view kLagWindows[] = {"TUMBLE({}, a, '2 hours')", "TUMBLE({}, a, '2 days')",
                                            "HOP({}, a, '1 day', '2 days')", "CUMULATE({}, a, '1 day', '3 days')"};
constexpr std::string_view kLagJoins[] = {"JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"};
constexpr std::string_view kLagIntervals[] = {"INTERVAL '2 hours'", "INTERVAL '10 hours'", "INTERVAL '40 hours'"};
constexpr std::string_view kLagOptions[] = {"", "", "", "WITH (allowed_lateness = '2 hours')", "WITH (ttl = '3 days')"};

class LagChain {
 public:
  LagChain(Views::Mode mode, Prng& random) : random_(random), views_(mode, random.next()) {}

  const std::string& statements() const { return statements_; }

  void run() {
    for (const sql::Prepared& one : prepare_or_throw(kLagSources)) {
      if (const auto* const source = std::get_if<sql::CreateSource>(&one.what)) views_.add_source(source->source);
    }
    released_ = catalog_;
    released_.set_planner_version(kAssumingPlannerVersion);
    for (int view = 2; view < 2 + kLagViewsMax;) view += add_view(view) ? 1 : 0;
    views_.raise_watermark(watermark_);
    views_.finish_epoch(watermark_);
    for (int epoch = 0; epoch < kLagEpochs; ++epoch) run_epoch();
    catalog_.set_planner_version(sql::kPlannerVersion);
    for (const auto& [view, query] : exact_) check_result(view, query);
  }

 private:
  std::string_view any_of(std::span<const std::string_view> choices) { return choices[random_.below(choices.size())]; }

  std::vector<sql::Prepared> prepare_or_throw(std::string_view text) {
    Result<std::vector<sql::Prepared>> prepared = sql::prepare(text, catalog_, nullptr, watermark_);
    if (!prepared) throw Failure{std::string(prepared.error().message())};
    return std::move(*prepared);
  }

  std::string random_query(int view) {
    const std::string x = fmt::format("v{}", view - 1);
    const std::string y = fmt::format("v{}", random_.below(static_cast<uint64_t>(view)));
    const std::string window = fmt::format(fmt::runtime(any_of(kLagWindows)), x);
    const std::string_view n = any_of(kLagIntervals);
    const std::string_view m = any_of(kLagIntervals);
    const std::string_view join = any_of(kLagJoins);
    const std::string_view query = random_.chance(35) ? any_of(kLagWindowQueries) : any_of(kLagQueries);
    return fmt::format(fmt::runtime(query), fmt::arg("x", x), fmt::arg("y", y), fmt::arg("window", window), fmt::arg("n", n),
                       fmt::arg("m", m), fmt::arg("join", join));
  }

  // Returns false if the random statement is invalid.
  bool add_view(int view) {
    const std::string query = random_query(view);
    std::string text = fmt::format("CREATE VIEW v{} AS {}", view, query);
    if (random_.chance(60) || view == 1 + kLagViewsMax) {
      text = fmt::format("CREATE MATERIALIZED VIEW v{} {} AS {}", view, any_of(kLagOptions), query);
      if (random_.chance(30)) text += " EMIT ON WINDOW CLOSE";
    }
    // Each join multiplies the rows.
    const bool is_join = query.contains(" AS y ") && !query.contains("ASOF");
    if ((is_join && joins_ == 2) || !sql::prepare(text, released_)) return false;
    joins_ += is_join ? 1 : 0;
    catalog_.set_planner_version(random_.chance(20) ? kAssumingPlannerVersion : sql::kPlannerVersion);
    statements_ += fmt::format("\n\\planner {}\n{};", catalog_.planner_version(), text);
    const std::vector<sql::Prepared> prepared = prepare_or_throw(text);
    if (const auto* const created = std::get_if<sql::CreateMaterializedView>(&prepared.front().what)) {
      const sql::Object& object = *created->object;
      views_.add_view(created->view);
      add_steps(object.physical_plan, object.state_options);
      // A lookup also counts the versions that arrive after the rows that they should have matched.
      if (!statements_.contains("AS OF x.a") && object.times->warning.empty() && object.times->outdated.empty() &&
          !object.state_options.ttl_us)
        exact_[object.name] = object.state_options.emits_on_window_close || statements_.contains("SYSTEM_TIME") ? "" : query;
    }
    return true;
  }

  // Runs each step as a view of its own.
  void add_steps(const streams::PlanPtr& step, const sql::StateOptions& options) {
    if (step->inputs.empty()) return;
    const sql::ColumnLags lags = sql::lags_of(*step, catalog_, options).columns;
    if (std::ranges::any_of(lags, [](const auto& lag) { return lag.has_value(); })) {
      const std::string name = fmt::format("step {}\n{}", steps_.size(), streams::text_of(*step));
      // A union has no keys. Those of a join may include columns that it computes only if its reader uses them.
      auto all = std::make_shared<streams::PlanNode>();
      all->kind = streams::PlanNode::Kind::kUnion;
      all->schema = step->schema;
      all->inputs = {step};
      views_.add_view({name, all, {}});
      steps_[name] = lags;
    }
    // Below a group, the bounds of a window may be placeholders. The versions of a table are not rows either.
    const auto window = step->kind == streams::PlanNode::Kind::kGroup ? sql::window_of_group(*step) : std::nullopt;
    const std::vector<streams::PlanPtr>& inputs = window ? window->window->inputs : step->inputs;
    const bool has_versions = step->temporal && step->temporal->kind == streams::TemporalMatch::Kind::kVersion;
    for (size_t i = 0; i < (has_versions ? 1 : inputs.size()); ++i) add_steps(inputs[i], options);
  }

  void run_epoch() {
    for (const char* const source : {"e", "f", "t"}) {
      const uint64_t records = random_.below(3);
      for (uint64_t i = 0; i < records; ++i) {
        const std::string key = std::to_string(random_.below(4));
        const columnar::TimestampUs time = watermark_ + random_.between(0, 10) * 2 * kLagHourUs;
        views_.produce(source, {key, fmt::format(R"({{"k":{},"at":"{}"}})", key, columnar::iso_text(time)), time});
      }
      views_.deliver(source, records);
    }
    const columnar::TimestampUs previous = std::exchange(watermark_, watermark_ + random_.between(0, 8) * 2 * kLagHourUs);
    views_.raise_watermark(watermark_);
    views_.finish_epoch(watermark_);
    for (const auto& [step, lags] : steps_) {
      for (const auto& [row, weight] : views_.take_changes(step)) check_row(step, row, lags, previous);
    }
  }

  static void check_row(const std::string& step, const std::string& row, const sql::ColumnLags& lags,
                        columnar::TimestampUs watermark) {
    size_t column = 0;
    for (const auto cell : std::views::split(row, '|')) {
      const std::optional<sql::ColumnLag>& lag = lags[column++];
      if (!lag || std::string_view(cell) == "NULL") continue;
      const auto time = columnar::parse_timestamptz(std::string_view(cell));
      if (time && *time >= watermark - lag->lag_us + (lag->is_window_bound ? 1 : 0)) continue;
      throw Failure{fmt::format("column {} of {} exceeds its lag of {} us at watermark {}, in {}", column, row, lag->lag_us,
                                columnar::iso_text(watermark), step)};
    }
  }

  void check_result(const std::string& view, const std::string& query) {
    if (views_.late_rows(view) != 0) throw Failure{view + " has skipped rows without a warning"};
    if (query.empty()) return;
    const auto select = std::get<sql::SelectRows>(prepare_or_throw(query).front().what);
    const Result<std::vector<columnar::Batch>> batches = views_.query(*select.plan, watermark_);
    RowWeights expected;
    if (batches) add_rows(*batches, select.names.size(), expected);
    if (!batches || expected != views_.rows(view)) throw Failure{view + " differs from its query"};
  }

  Prng& random_;
  Views views_;
  sql::Catalog catalog_;
  sql::Catalog released_;  // the same statements, all in planner version 5
  std::string statements_;
  int joins_ = 0;
  std::map<std::string, sql::ColumnLags> steps_;
  std::map<std::string, std::string> exact_;  // the views that may skip nothing, and their queries if they must equal them
  columnar::TimestampUs watermark_ = int64_t{1'767'225'600} * 1'000'000;  // 2026-01-01; also the clock
};

}  // namespace

void check_random_lags(Views::Mode mode, Prng& random) {
  LagChain chain(mode, random);
  try {
    chain.run();
  } catch (const Failure& failure) {
    throw Failure{failure.message + chain.statements()};
  }
}

}  // namespace weir::replay
