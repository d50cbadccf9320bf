// Lookups, temporal joins and windows over joins in scenario "arrivals".
#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "arrivals_families.h"

namespace weir::sim::arrivals {
namespace {

constexpr int64_t kJoinRounds = 24;
constexpr int64_t kJoinKeys = 4;

// Returns the last of a chain of copies of `relation`, each in its own job.
std::string define_copies(System& system, std::string relation, int64_t count) {
  for (int64_t i = 0; i < count; ++i) {
    system.define(fmt::format("CREATE MATERIALIZED VIEW {0}_copy AS SELECT * FROM {0}", relation));
    relation += "_copy";
  }
  return relation;
}

void define_stream(System& system, const std::string& name, int64_t partitions, std::string_view idle_timeout) {
  system.create_topic(name, partitions);
  system.define(
      fmt::format("CREATE SOURCE {0} (id int, k int, at timestamptz, WATERMARK FOR at AS at - INTERVAL '5 seconds') "
                  "WITH (topic = '{0}', time_unit = 'milliseconds', idle_timeout = '{1}')",
                  name, idle_timeout));
}

Record stream_record(std::string topic, int64_t partition, int64_t id, int64_t key, int64_t time_ms) {
  return {
      .topic = std::move(topic), .partition = partition, .value = fmt::format(R"({{"id":{},"k":{},"at":{}}})", id, key, time_ms)};
}

Record version_record(int64_t partitions, int64_t key, int64_t version, int64_t time_ms = 0) {
  return {"versions", key % partitions, std::to_string(key),
          fmt::format(R"({{"k":{},"version":{},"since":{}}})", key, version, time_ms)};
}

void define_versions(System& system, int64_t partitions) {
  system.define(fmt::format("CREATE TABLE versions (k int PRIMARY KEY, version int) WITH (partitions = {})", partitions));
}

void expect_nothing_late(System& system) {
  const std::string warning = system.query("SELECT * FROM result").warning;
  if (warning.contains(" late ")) violate("late-record", "all records are within the guarantee, but " + warning);
}

struct WindowInput {
  std::string_view query;  // returns `id` and `at`
  bool has_watermark = false;
};

constexpr WindowInput kWindowInputs[] = {
    {"SELECT p.id, o.at FROM orders o JOIN payments p USING (id)"},
    {"SELECT p.id, o.at FROM orders o LEFT JOIN payments p USING (id)"},
    {"SELECT id, at FROM orders o WHERE NOT EXISTS (SELECT 1 FROM payments p WHERE p.id = o.id)"},
    {"SELECT DISTINCT ON (k) id, at FROM orders ORDER BY k, at DESC"},
    {"SELECT lead(id) OVER (PARTITION BY k ORDER BY at) AS id, at FROM orders"},
    {"SELECT p.id, o.at FROM payments p ASOF JOIN orders o ON p.k = o.k AND p.at >= o.at"},
    {"SELECT p.id, o.at FROM orders o ASOF JOIN payments p ON p.k = o.k AND o.at <= p.at"},
    {"SELECT o.id, p.at FROM payments p ASOF JOIN orders o ON p.k = o.k AND p.at >= o.at", true},
    {"SELECT p.id, o.at FROM orders o JOIN payments p ON p.id = o.id AND p.at BETWEEN o.at AND o.at + INTERVAL '3 days'", true},
    {"SELECT p.id, p.at FROM orders o JOIN payments p ON p.id = o.id AND p.at BETWEEN o.at AND o.at + INTERVAL '3 days'", true},
    {"SELECT p.id, o.at FROM orders o LEFT JOIN payments p ON p.id = o.id AND p.at BETWEEN o.at AND o.at + INTERVAL '3 days'",
     true},
    {"SELECT id, at FROM orders UNION ALL SELECT id, at FROM payments", true},
};

}  // namespace

// Each order is written after a version of its key was acknowledged, and must find that version or a later committed one.
void run_lookups(Trial& trial) {
  Prng& schedule = trial.schedule;
  const bool is_transactional = schedule.chance(50);
  System system(trial, {.marker_delay_max_ms = static_cast<int32_t>(pick(schedule, {0, 50, 1'000}))});
  const int64_t partitions = trial.content.between(1, 3);
  define_versions(system, partitions);
  system.define(fmt::format("CREATE TABLE orders (id int, k int) WITH (partitions = {})", partitions));
  const std::string table = define_copies(system, "versions", pick(trial.content, {0, 0, 1, 2}));
  if (table != "versions") trial.world.reached("arrivals: a lookup read a view of another job");
  const std::string orders = define_copies(system, "orders", pick(trial.content, {0, 0, 0, 1}));
  const int64_t backlog = pick(schedule, {0, 0, kJoinRounds / 2});
  const std::string query =
      fmt::format("SELECT o.id, v.version FROM {} o LEFT JOIN {} FOR SYSTEM_TIME AS OF now() AS v ON v.k = o.k", orders, table);
  const bool has_alert = trial.content.chance(30);
  Rows expected;
  for (int64_t id = 0; id < kJoinRounds; ++id) {
    if (id == backlog) system.define("CREATE MATERIALIZED VIEW result AS " + query);
    if (id == backlog && has_alert)
      system.define(fmt::format("CREATE ALERT misses AS {} WHERE coalesce(v.version, -1) < o.id", query));
    const int64_t key = trial.content.between(0, kJoinKeys - 1);
    system.write({version_record(partitions, key, id)}, is_transactional ? WriteMode::kCommit : WriteMode::kPlain);
    if (is_transactional && schedule.chance(15)) system.write({version_record(partitions, key, -1)}, WriteMode::kAbort);
    system.write({stream_record("orders", id % partitions, id, key, 0)});
    expected.push_back({id, id});
    system.sleep_ms(schedule.between(0, pick(schedule, {0, 20, 1'000, 3'000})));
    system.maybe_inject_fault(10);
  }
  system.expect_rows("SELECT id, CASE WHEN version > id THEN id ELSE version END FROM result", expected);
  if (!has_alert) return;
  system.sleep_ms(System::kResultDelayMaxMs);
  if (const size_t misses = system.firings("misses").size(); misses > 0)
    violate("false-firing", fmt::format("{} rows of {} missed their version in {}", misses, orders, table));
}

// Versions arrive in order, and within the delay of the orders unless the table has a watermark. A final result has them all.
// Any other result has them or reports late rows.
void run_temporal_join(Trial& trial) {
  constexpr int64_t kReleaseMs = 25'000;  // until both inputs are idle
  System system(trial, {.marker_delay_max_ms = static_cast<int32_t>(pick(trial.schedule, {0, 200}))});
  const int64_t partitions = trial.content.between(1, 2);
  const bool has_watermark = trial.content.chance(30);
  if (has_watermark) {
    system.create_topic("versions", partitions);
    system.define(
        "CREATE SOURCE versions (k int PRIMARY KEY, version int, since timestamptz, WATERMARK FOR since AS since) "
        "WITH (topic = 'versions', time_unit = 'milliseconds', idle_timeout = '25 seconds')");
  } else {
    define_versions(system, partitions);
  }
  define_stream(system, "orders", partitions, "15 seconds");
  const bool is_final = trial.content.chance(60);
  const std::string query =
      fmt::format("SELECT o.id, v.version FROM orders o {} versions FOR SYSTEM_TIME AS OF o.at AS v ON v.k = o.k",
                  trial.content.chance(50) ? "JOIN" : "LEFT JOIN");
  const bool waits = is_final && trial.planted != "join_before_watermark";
  system.define(fmt::format("CREATE MATERIALIZED VIEW result AS {}{}", query, waits ? " EMIT ON WINDOW CLOSE" : ""));
  const int64_t version_delay_ms = pick(trial.schedule, {0, 2'000, has_watermark ? 8'000 : 4'000});
  const WriteMode mode = trial.schedule.chance(30) ? WriteMode::kCommit : WriteMode::kPlain;
  std::multimap<int64_t, Record> arrivals;
  int64_t time_ms = system.now_ms();
  for (int64_t id = 0; id < kJoinRounds; ++id) {
    time_ms += trial.content.between(1, 1'000);
    Record version = version_record(partitions, trial.content.between(0, kJoinKeys - 1), id, time_ms);
    if (trial.content.chance(10)) version.value.reset();
    if (!has_watermark || !version.value) version.timestamp_ms = time_ms;
    arrivals.emplace(time_ms + version_delay_ms, std::move(version));
    time_ms += pick(trial.content, {0, 1, 300});
    arrivals.emplace(time_ms, stream_record("orders", id % partitions, id, trial.content.between(0, kJoinKeys - 1), time_ms));
  }
  for (const auto& [due_ms, record] : arrivals) {
    system.sleep_until_ms(due_ms);
    system.write({record}, record.key ? mode : WriteMode::kPlain);
    system.maybe_inject_fault(4);
  }
  if (version_delay_ms > 0) trial.world.reached("arrivals: a version arrived after a row that it matches");
  const bool is_exact = is_final || version_delay_ms == 0;
  system.expect_soon("wrong-result", is_final ? kReleaseMs : 0, [&] {
    const QueryResult view = system.query("SELECT * FROM result");
    return !is_exact && view.warning.contains(" late ") ? "" : difference(view.rows, system.query(query).rows);
  });
  if (is_exact) expect_nothing_late(system);
}

// Orders are paid up to four days later. Both topics are in order, and either may be ahead.
void run_windows_over_joins(Trial& trial) {
  System system(trial, {});
  const std::string topics[] = {"orders", "payments"};
  for (const std::string& topic : topics) define_stream(system, topic, 1, "never");
  const WindowInput& input = kWindowInputs[trial.content.below(std::size(kWindowInputs))];
  const bool is_final = input.has_watermark && trial.content.chance(50);
  const std::string query =
      "SELECT window_start, count(*) AS n, sum(id) AS ids FROM TUMBLE(joined, at, INTERVAL '1 day') GROUP BY window_start";
  std::string script =
      fmt::format("CREATE {} joined AS {};", trial.content.chance(50) ? "VIEW" : "MATERIALIZED VIEW", input.query);
  if (trial.content.chance(50)) system.define(std::exchange(script, ""));
  const std::string_view with = trial.planted == "close_after_join" ? " WITH (allowed_lateness = '1 day')" : "";
  system.define(
      fmt::format("{}CREATE MATERIALIZED VIEW result{} AS {}{}", script, with, query, is_final ? " EMIT ON WINDOW CLOSE" : ""));

  const int64_t end_ms = system.now_ms() - 10 * kDayMs;
  std::multimap<int64_t, Record> unsent[2];
  int64_t time_ms = end_ms - (kJoinRounds + 5) * kDayMs;
  for (int64_t id = 0; id < kJoinRounds; ++id) {
    time_ms += trial.content.between(1, kDayMs);
    const int64_t key = trial.content.between(0, kJoinKeys - 1);
    const int64_t paid_ms = time_ms + trial.content.between(0, 4 * kDayMs);
    unsent[0].emplace(time_ms, stream_record(topics[0], 0, id, key, time_ms));
    if (trial.content.chance(80)) unsent[1].emplace(paid_ms, stream_record(topics[1], 0, id, key, paid_ms));
  }
  // These match nothing, and close the windows before `end_ms`.
  for (const int i : {0, 1}) unsent[i].emplace(end_ms, stream_record(topics[i], 0, -1 - i, -1 - i, system.now_ms()));
  const auto payments_percent = static_cast<unsigned>(pick(trial.schedule, {20, 50, 80}));
  while (!unsent[0].empty() || !unsent[1].empty()) {
    auto& records = unsent[trial.schedule.chance(payments_percent) ? 1 : 0];
    if (records.empty()) continue;
    system.write({records.extract(records.begin()).mapped()});
    system.sleep_ms(pick(trial.schedule, {0, 100, 100, 1'200}));
    system.maybe_inject_fault(4);
  }
  system.wait_until_healthy();
  system.define(fmt::format("CREATE VIEW batch AS {}", input.query));
  Rows expected = system.query("SELECT date_trunc('day', at), count(*), sum(id) FROM batch GROUP BY 1").rows;
  if (is_final) std::erase_if(expected, [&](const Row& row) { return row[0] > end_ms; });
  system.expect_rows("SELECT * FROM result", expected);
  expect_nothing_late(system);
}

}  // namespace weir::sim::arrivals
