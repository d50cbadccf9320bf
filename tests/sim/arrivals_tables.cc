// Captured tables and missed deletes in scenario "arrivals". The oracle is the model that made the changes.
#include <algorithm>
#include <deque>

#include <fmt/format.h>

#include "arrivals_database.h"
#include "arrivals_families.h"

namespace weir::sim::arrivals {
namespace {

constexpr int64_t kCaptureRounds = 24;
constexpr int64_t kTombstoneRetentionMs = 3'000;
constexpr int64_t kLargeTransactionRows = 3'000;
constexpr uint64_t kSmallMemoryBytes = 2 << 20;

// Both return a row of Database::totals(), or none for empty tables.
constexpr std::string_view kTotalsQueries[] = {
    "SELECT * FROM (SELECT max(txn) AS d_txn, count(*) AS d_rows, sum(n) AS d_sum FROM {0}) d, "
    "(SELECT max(txn) AS c_txn, count(*) AS c_rows, sum(n) AS c_sum FROM {1}) c WHERE d_rows + c_rows > 0",
    "SELECT max(d.txn) AS d_txn, count(d.id) AS d_rows, sum(d.n) AS d_sum, max(c.txn) AS c_txn, count(c.id) AS c_rows, "
    "sum(c.n) AS c_sum FROM {0} d FULL JOIN {1} c ON d.id = c.id HAVING count(*) > 0",
};
constexpr std::string_view kImbalanceQuery =
    "SELECT id, sum(n) AS gap FROM (SELECT id, n FROM {0} UNION ALL SELECT id, n FROM {1}) t GROUP BY id HAVING sum(n) <> 0";

// Every state that a query, a view, a subscription, a sink or an alert shows must be that of one commit.
class CaptureRun {
 public:
  // Each table is read through a chain of up to `depth_max` views.
  CaptureRun(Trial& trial, int64_t depth_max)
      : trial_(trial),
        random_(trial.schedule),
        depth_max_(depth_max),
        is_large_(trial.content.chance(4)),
        is_compacted_(random_.chance(35)),
        totals_query_(kTotalsQueries[trial.content.below(std::size(kTotalsQueries))]),
        database_(trial),
        system_(trial, {.marker_delay_max_ms = static_cast<int32_t>(pick(random_, {0, 20, 300})),
                        .tombstone_retention_ms = is_compacted_ ? pick(random_, {kTombstoneRetentionMs, kDayMs}) : 0,
                        .memory_max = is_large_ ? kSmallMemoryBytes : 0,
                        .database = &database_}) {}

  void run() {
    system_.define("CREATE SOURCE books WITH (connector = 'postgres', url = 'postgres://model/books', tables = 'debit, credit')");
    const int64_t backlog = pick(random_, {0, 1, kCaptureRounds / 2});
    const int64_t large_round = is_large_ ? random_.between(0, kCaptureRounds - 1) : -1;
    for (int64_t round = 0; round < kCaptureRounds; ++round) {
      if (round == backlog) define_readers();
      if (!database_.is_snapshotting() && random_.chance(3)) database_.lose_slot();
      if (!database_.is_snapshotting() && random_.chance(2)) database_.rewrite_amounts();
      database_.commit(round == large_round ? kLargeTransactionRows : pick(trial_.content, {1, 2, 3, 10}));
      while (random_.chance(round == large_round ? 80 : 35)) {
        database_.release_some();
        step();
      }
      if (random_.chance(75)) database_.release_all();
      step();
    }
    while (database_.is_snapshotting()) database_.commit(1);
    if (!paused_.empty()) pause_or_resume();
    database_.release_all();
    check_end();
  }

 private:
  // Captures a part of a transaction so slowly that compaction removes records of the last cut.
  void maybe_compact_last_cut() {
    if (!is_compacted_ || database_.is_snapshotting() || random_.chance(40)) return;
    database_.release_all();
    database_.commit(10);
    for (int batch = 0; batch < 4; ++batch) {
      system_.sleep_ms(1'500);
      database_.release(3);
    }
    if (random_.chance(30)) check_query();
  }

  void define_readers() {
    maybe_compact_last_cut();
    std::vector<std::string> statements;
    std::vector<std::string> inputs;
    const auto add_view = [&](const std::string& name, const std::string& query) {
      statements.push_back(fmt::format("CREATE MATERIALIZED VIEW {} AS {}", name, query));
      views_.push_back(name);
    };
    for (const std::string_view table : Database::kTables) {
      inputs.push_back(fmt::format("books.{}", table));
      for (int64_t depth = trial_.content.between(0, depth_max_); depth > 0; --depth) {
        add_view(fmt::format("{}{}", table, depth), "SELECT id, n, txn FROM " + inputs.back());
        inputs.back() = views_.back();
      }
    }
    add_view("result", fmt::format(fmt::runtime(totals_query_), inputs[0], inputs[1]));
    const std::string imbalances = fmt::format(fmt::runtime(kImbalanceQuery), inputs[0], inputs[1]);
    has_alert_ = trial_.content.chance(40);
    if (has_alert_) statements.push_back("CREATE ALERT imbalances AS " + imbalances);
    if (!has_alert_)
      statements.push_back(
          fmt::format("CREATE SINK imbalances AS {} WITH (transactional = {})", imbalances, trial_.content.chance(50)));
    // The statements of one script run in one job.
    std::string script;
    for (const std::string& statement : statements) {
      script += statement + ";";
      if (&statement == &statements.back() || trial_.content.chance(75)) system_.define(std::exchange(script, ""));
    }
    system_.subscribe("result");
    step();
  }

  void step() {
    system_.sleep_ms(random_.between(0, pick(random_, {60, 400, 2'000})));
    if (random_.chance(is_large_ ? 2 : 8)) check_query();
    if (!views_.empty()) check_view();
    if (!views_.empty() && random_.chance(paused_.empty() ? 3 : 6)) pause_or_resume();
    system_.maybe_inject_fault(6);
  }

  void pause_or_resume() {
    const bool resumes = !paused_.empty();
    if (resumes) maybe_compact_last_cut();
    if (!resumes) paused_ = views_[random_.below(views_.size())];
    system_.define(fmt::format("ALTER MATERIALIZED VIEW {} {}", paused_, resumes ? "RESUME" : "PAUSE"));
    if (resumes) paused_.clear();
    trial_.world.reached("arrivals: a view over captured tables was paused");
  }

  // Returns the commit whose state `rows` is, or -1 if there are no rows.
  int64_t commit_of(const Rows& rows, std::string_view reader) const {
    if (rows.empty()) return -1;
    if (rows.size() > 1 || !std::ranges::binary_search(database_.totals(), rows[0]))
      violate("partial-transaction", fmt::format("{} has {}, which is not the state of a commit", reader, text_of(rows)));
    return rows[0][0];
  }

  void advance(int64_t& shown, const Rows& rows, std::string_view reader) const {
    const int64_t previous = std::exchange(shown, commit_of(rows, reader));
    if (shown < previous) violate("wrong-order", fmt::format("{} has commit {} after commit {}", reader, shown, previous));
  }

  void check_query() {
    const auto result = system_.try_query(fmt::format(fmt::runtime(totals_query_), "books.debit", "books.credit"));
    if (result && result->warning.empty()) commit_of(result->rows, "an ad hoc query without a warning");
  }

  void check_view() {
    const int64_t now_ms = system_.now_ms();
    // After a crash, a job may continue at an earlier epoch than readers have seen.
    const bool is_disturbed = system_.next_healthy_ms(checked_ms_, now_ms - checked_ms_) > checked_ms_;
    checked_ms_ = now_ms;
    if (is_disturbed) shown_ = -1;
    if (is_disturbed || !paused_.empty()) due_.clear();
    const std::optional<QueryResult> result = system_.try_query("SELECT * FROM result");
    if (!result) return;
    advance(shown_, result->rows, "the view");
    // After compaction, a job may have to wait for a later cut.
    if (!is_compacted_) due_.emplace_back(now_ms + System::kResultDelayMaxMs, database_.captured_commit());
    for (; !due_.empty() && due_.front().first < now_ms; due_.pop_front()) {
      if (shown_ < due_.front().second)
        violate("delayed-result",
                fmt::format("the view has commit {} instead of {} {}", shown_, due_.front().second, result->warning));
    }
  }

  void check_end() {
    const Rows last = {database_.totals().back()};
    system_.expect_rows("SELECT * FROM result", last);
    system_.expect_rows(fmt::format(fmt::runtime(totals_query_), "books.debit", "books.credit"), last);
    system_.expect_soon("wrong-result", 0, [&] {
      const auto& all = system_.subscriptions();
      return all.empty() || all.back().empty() || all.back().back() != last ? "the subscription lacks the last commit" : "";
    });
    for (const std::vector<Rows>& states : system_.subscriptions()) {
      int64_t shown = -1;
      for (const Rows& rows : states) advance(shown, rows, "a subscription");
    }
    const size_t reports = has_alert_ ? system_.firings("imbalances").size() : system_.read("imbalances").size();
    if (reports > 0)
      violate("partial-transaction", fmt::format("the {} reported {} imbalances", has_alert_ ? "alert" : "sink", reports));
    // A backtest over compacted topics has a warning instead.
    if (has_alert_ && !is_compacted_ && !is_large_ && !system_.backtest("imbalances").empty())
      violate("partial-transaction", "the backtest reported an imbalance");
    trial_.acknowledged += database_.totals().size();
  }

  Trial& trial_;
  Prng& random_;
  const int64_t depth_max_;
  const bool is_large_;
  const bool is_compacted_;
  const std::string_view totals_query_;
  Database database_;
  System system_;
  std::vector<std::string> views_;
  bool has_alert_ = false;
  std::string paused_;
  int64_t shown_ = -1;
  int64_t checked_ms_ = 0;
  std::deque<std::pair<int64_t, int64_t>> due_;  // times, and the commits that the view must have reached by then
};

// The table `stock (id, n)`, and its expected rows.
class StockTable {
 public:
  StockTable(Trial& trial, System& system) : trial_(trial), system_(system), partitions_(trial.content.between(1, 2)) {
    system.define(fmt::format("CREATE TABLE stock (id int PRIMARY KEY, n int) WITH (partitions = {})", partitions_));
  }

  // Writes to every partition in each round, so that their segments roll and are compacted.
  void change(int64_t rounds, unsigned delete_percent) {
    for (int64_t round = 0; round < rounds; ++round) {
      std::vector<Record> records;
      for (int64_t partition = 0; partition < partitions_; ++partition) {
        const int64_t id = trial_.content.between(0, 7) * partitions_ + partition;
        records.push_back({"stock", partition, std::to_string(id)});
        if (trial_.content.chance(delete_percent)) {
          if (rows_.erase(id) > 0) deleted_.push_back(id);
        } else {
          rows_[id] = trial_.content.between(1, 1'000'000);
          records.back().value = fmt::format(R"({{"id":{},"n":{}}})", id, rows_[id]);
        }
      }
      system_.write(std::move(records), trial_.schedule.chance(20) ? WriteMode::kCommit : WriteMode::kPlain);
      system_.sleep_ms(trial_.schedule.between(0, delete_percent == 0 ? 100 : 2'000));
      system_.maybe_inject_fault(8);
    }
  }

  bool has_lost_tombstone() {
    const std::vector<Record> records = system_.read("stock");
    return std::ranges::any_of(deleted_, [&](int64_t id) {
      return std::ranges::none_of(records, [&](const Record& record) { return record.key == std::to_string(id); });
    });
  }

  Rows rows() const {
    Rows rows;
    for (const auto& [id, amount] : rows_) rows.push_back({id, amount});
    return rows;
  }

 private:
  Trial& trial_;
  System& system_;
  const int64_t partitions_;
  std::map<int64_t, int64_t> rows_;
  std::vector<int64_t> deleted_;
};

}  // namespace

void run_captured_tables(Trial& trial) { CaptureRun(trial, 0).run(); }
void run_captured_views(Trial& trial) { CaptureRun(trial, 2).run(); }

// A view and a sink are paused, or their engine is down, while rows are deleted and the tombstones expire.
void run_missed_deletes(Trial& trial) {
  constexpr int64_t kAbsentRounds = 14;
  System system(trial, {.tombstone_retention_ms = kTombstoneRetentionMs});
  StockTable stock(trial, system);
  system.define(fmt::format("CREATE MATERIALIZED VIEW result AS SELECT id, {}",
                            trial.content.chance(50) ? "n FROM stock" : "sum(n) AS n FROM stock GROUP BY id"));
  system.define(fmt::format("CREATE SINK mirror FROM {}", trial.content.chance(50) ? "stock" : "result"));
  system.define("CREATE TABLE target (id int PRIMARY KEY, n int) WITH (topic = 'mirror')");
  stock.change(10, 0);
  system.expect_rows("SELECT * FROM result", stock.rows());
  const bool pauses = trial.schedule.chance(60);
  if (pauses) system.define("ALTER MATERIALIZED VIEW result PAUSE; ALTER SINK mirror PAUSE");
  if (!pauses) system.restart_engine(kAbsentRounds * 1'000);
  stock.change(kAbsentRounds, 50);
  if (stock.has_lost_tombstone()) trial.world.reached("arrivals: a tombstone expired before it was read");
  if (pauses) system.define("ALTER MATERIALIZED VIEW result RESUME; ALTER SINK mirror RESUME");
  // A crash during the repair must not end it.
  system.sleep_ms(trial.schedule.between(0, 200));
  system.maybe_inject_fault(50);
  stock.change(pick(trial.schedule, {0, 3}), 30);
  system.expect_rows("SELECT * FROM result", stock.rows());
  system.expect_rows("SELECT * FROM target", stock.rows());
}

}  // namespace weir::sim::arrivals
