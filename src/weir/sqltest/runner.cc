#include "weir/sqltest/runner.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/sql/parser/source_text.h"
#include "weir/sqltest/firings.h"
#include "weir/sqltest/test_node.h"

namespace weir::sqltest {
namespace {

// All times are simulated.
constexpr int64_t kSecondMs = 1000;
constexpr int64_t kStartupMs = 10 * kSecondMs;
constexpr int64_t kEpochMs = 20;                // in which a job reads and processes a record
constexpr int64_t kSettleMs = 250;              // without progress, after which no record is between two jobs
constexpr int64_t kAlertLagMs = 4 * kSecondMs;  // an alert's idle timeout, transit time, idle epoch and tick
constexpr int64_t kWaitMs = 300 * kSecondMs;

// By this time after its last record, each source has become idle and its watermark interval has passed.
int64_t wait_max_ms(const Pipeline& pipeline) {
  int64_t longest_ms = 0;
  for (const auto& [name, source] : pipeline.sources) {
    const int64_t idle_us = source.idle_timeout_us == streams::kNeverIdleUs ? 0 : source.idle_timeout_us.value_or(0);
    longest_ms = std::max(longest_ms, source.delay_us / 1000 + idle_us / 1000);
  }
  return longest_ms + kWaitMs;
}

const ExpectedRows* find_expected(const std::vector<ExpectedRows>& all, const std::string& name) {
  const auto found = std::ranges::find(all, name, &ExpectedRows::name);
  return found == all.end() ? nullptr : &*found;
}

class TestRun {
 public:
  TestRun(const Pipeline& pipeline, const TestCase& test)
      : pipeline_(pipeline), test_(test), node_(std::max<int64_t>(0, test.start_ms - kStartupMs)), time_ms_(test.start_ms) {
    for (const Action& action : test.actions) {
      if (const auto* const expect = std::get_if<Expect>(&action.what)) {
        for (const ExpectedRows& rows : expect->rows) last_check_[rows.name] = expect;
        for (const ExpectedRows& rows : expect->firings) last_check_[rows.name] = expect;
        for (const ExpectedRows& rows : expect->messages) last_check_[rows.name] = expect;
      }
    }
  }

  Result<TestOutcome> run() {
    WEIR_CHECK(deploy());
    for (const Action& action : test_.actions) {
      place_ = action.place;
      const Result<void> done = std::visit([this](const auto& what) { return perform(what); }, action.what);
      if (!done) add_failure(place_, sql::summary_of(done.error()));
      if (!outcome_.failures.empty()) break;
    }
    return std::move(outcome_);
  }

 private:
  void add_failure(const std::string& place, std::string_view text) {
    outcome_.failures.push_back(fmt::format("{}: {}", place, text));
  }

  Result<void> deploy() {
    WEIR_CHECK(node_.start());
    std::map<std::string, int32_t> partitions;
    for (const auto& source : pipeline_.sources) partitions[source.second.topic] = 1;
    for (const Action& action : test_.actions) {
      if (const auto* const given = std::get_if<Given>(&action.what)) {
        for (const GivenRecord& one : given->records)
          partitions[one.topic] = std::max(partitions[one.topic], one.partition.value_or(0) + 1);
      }
    }
    for (const auto& [topic, count] : partitions) {
      if (!pipeline_.created_topics.contains(topic)) WEIR_CHECK(node_.create_topic(topic, count));
    }
    for (const SqlFile& file : pipeline_.files) {
      if (file.text.empty()) continue;
      const auto results = node_.execute(file.text);
      if (!results) return fail(results.error().within(file.path));
      for (const engine::StatementResult& result : *results) {
        if (!result.warnings.empty())
          outcome_.warnings.push_back(fmt::format("{}: {}", file.path, engine::warnings_text(result.warnings)));
      }
      WEIR_CHECK(settle());
    }
    node_.run_until(test_.start_ms);
    return {};
  }

  // Runs until all objects have processed their input and written their output, and `alert` has evaluated its input.
  Result<void> settle(std::string_view alert = {}) {
    for (const int64_t limit_ms = node_.now_ms() + wait_max_ms(pipeline_);;) {
      node_.run_until(node_.now_ms() + kSettleMs);
      std::string busy;
      for (const engine::ObjectStatus& object : node_.objects()) {
        if (!object.has_job() || object.is_paused) continue;
        const streams::JobStatus& job = object.job;
        if (job.failure)
          return fail(job.failure->within(fmt::format("{} \"{}\" has stopped", name_of(object.kind), object.name)));
        if (!job.stopped.empty())
          return fail(ErrorCode::kUnavailable, fmt::format("\"{}\" has stopped: {}", job.stopped[0].name, job.stopped[0].reason));
        const bool has_read = std::exchange(input_rows_[object.name], object.flow.input_rows) != object.flow.input_rows;
        if (has_read || job.records_lag > 0 || job.is_catching_up || object.unsent > 0 ||
            (object.name == alert && job.alert.waiting_rows > 0))
          busy = object.name;
      }
      if (busy.empty()) return {};
      if (node_.now_ms() > limit_ms)
        return fail(ErrorCode::kDeadlineExceeded,
                    fmt::format("\"{}\" does not process its input; check that the records have an event time", busy));
    }
  }

  // An alert ignores a row that appears and disappears within one second, so input without a time begins in a new one.
  void begin_second() {
    node_.run_until((node_.now_ms() + kSecondMs - 1) / kSecondMs * kSecondMs);
    time_ms_ = node_.now_ms();
  }

  Result<void> perform(const Given& given) {
    outcome_.warnings.insert(outcome_.warnings.end(), given.warnings.begin(), given.warnings.end());
    const std::string place = place_;
    const GivenRecord* previous = nullptr;
    for (const GivenRecord& record : given.records) {
      place_ = record.place;
      // Whether a row is late, and what a lookup finds, depends on what has been processed before it.
      if (previous != nullptr && (previous->topic != record.topic || record.time_ms < previous->time_ms))
        node_.run_until(node_.now_ms() + kEpochMs);
      if (previous == nullptr && !record.time_ms) begin_second();
      time_ms_ = std::max(time_ms_, record.time_ms.value_or(0));
      node_.run_until(time_ms_);
      if (record.insert.empty()) {
        WEIR_CHECK(node_.produce(record, record.time_ms.value_or(time_ms_)));
      } else {
        WEIR_CHECK(node_.execute(record.insert));
        time_ms_ = record.time_ms ? time_ms_ : node_.now_ms();
      }
      previous = &record;
    }
    place_ = place;
    return settle();
  }

  Result<void> perform(const Execute& execute) {
    begin_second();
    WEIR_CHECK(node_.execute(execute.sql));
    return settle();
  }

  Result<void> perform(const Advance& advance) {
    time_ms_ += advance.by_ms;
    node_.run_until(time_ms_);
    return settle();
  }

  Result<void> perform(const Expect& expect) {
    for (const auto& [counter, count] : expect.counters) counters_[counter] = count;
    for (const ExpectedColumns& columns : expect.columns) {
      if (columns.expected != columns.actual)
        add_failure(columns.place, fmt::format("columns of {}: expected (-), found (+)\n  - {}\n  + {}", columns.name,
                                               columns.expected, columns.actual));
    }
    for (const ExpectedRows& rows : expect.rows) {
      WEIR_CHECK(check_rows(rows));
      if (rows.rows.empty() && last_check_[rows.name] == &expect) warn_of_held_rows(rows.name);
    }
    std::set<std::pair<int64_t, std::string>> alerts;  // those with the shortest wait first
    for (const auto& [name, alert] : pipeline_.alerts) {
      if (find_expected(expect.firings, name) != nullptr || find_expected(expect.messages, name) != nullptr ||
          std::ranges::any_of(expect.counters, [&](const auto& counter) { return counter.first.second == name; }))
        alerts.emplace(alert.watermark_delay_us, name);
    }
    for (const auto& alert : alerts) WEIR_CHECK(check_alert(alert.second, expect));
    // The other alerts may have yet to evaluate a row that fails.
    if (&expect == std::get_if<Expect>(&test_.actions.back().what)) {
      for (const auto& alert : pipeline_.alerts) {
        if (const Result<void> waited = wait_for_alert(alert.first); !waited) {
          if (waited.error().code() != ErrorCode::kDeadlineExceeded) return waited;
          outcome_.warnings.push_back(fmt::format("{}: {}", place_, waited.error().message()));
        }
      }
    }
    return check_counters();
  }

  // The event time of an alert is behind the clock. Until it has caught up with the test, the absence of a firing means nothing.
  Result<void> wait_for_alert(const std::string& name) {
    node_.run_until(time_ms_ + pipeline_.alerts.at(name).watermark_delay_us / 1000 + kAlertLagMs);
    return settle(name);
  }

  void compare(std::string_view what, const ExpectedRows& expected, const std::vector<Row>& actual, size_t shown = SIZE_MAX) {
    const std::string diff = diff_rows(expected.schema, expected.rows, actual, shown);
    if (!diff.empty())
      add_failure(expected.place, fmt::format("{} of {} at {}: {}", what, expected.name, time_text(time_ms_), diff));
  }

  Result<void> check_rows(const ExpectedRows& expected) {
    const Output& output = pipeline_.outputs.at(expected.name);
    if (!output.setup.empty()) WEIR_CHECK(node_.execute(output.setup));
    WEIR_TRY(const std::vector<engine::StatementResult> results, node_.execute(output.query));
    const engine::ViewRows& found = *results.back().rows;
    compare("rows", expected, found.rows);
    if (output.is_materialized || found.warnings.empty()) return {};
    // A query has no counters, and repeats the warnings of the views that it reads.
    const bool is_expected = std::ranges::any_of(counters_, [](const auto& counter) { return counter.second > 0; });
    (is_expected ? outcome_.warnings : outcome_.failures)
        .push_back(fmt::format("{}: {}", expected.place, engine::warnings_text(found.warnings)));
    return {};
  }

  Result<void> check_alert(const std::string& name, const Expect& expect) {
    WEIR_CHECK(wait_for_alert(name));
    WEIR_TRY(const std::vector<alert::Firing> all, node_.firings(name));
    const bool is_last = last_check_[name] == &expect;
    if (const ExpectedRows* const firings = find_expected(expect.firings, name)) {
      const bool with_undecided = is_last || std::ranges::any_of(firings->rows, is_undecided_row);
      compare("firings", *firings, cursors_[name].take_firings(all, pipeline_.alerts.at(name).schema, with_undecided));
    } else if (is_last && std::ranges::any_of(all, is_undecided)) {
      add_failure(place_, fmt::format("a firing of {} is still waiting; advance the time, or list it under \"firings\"", name));
    }
    if (const ExpectedRows* const messages = find_expected(expect.messages, name)) {
      compare("messages", *messages, cursors_[name].take_messages(all), kPublicMessageColumns);
      if (cursors_[name].has_unlisted_miss(all))
        add_failure(messages->place, fmt::format("a firing of {} was missed, because it was due over an hour earlier; "
                                                 "start the test earlier, or list it under \"firings\"",
                                                 name));
    }
    return is_last && all.empty() ? warn_of_open_windows(name) : Result<void>();
  }

  // The window may belong to the object, or to a view that it reads.
  void warn_of_held_rows(const std::string& output) {
    const std::vector<engine::ObjectStatus> running = node_.objects();
    for (const auto& [name, object] : pipeline_.catalog.all()) {
      if (!object->state_options.emits_on_window_close) continue;
      if (name != output && std::ranges::count(pipeline_.catalog.dependents(name), output) == 0) continue;
      const auto status = std::ranges::find(running, name, &engine::ObjectStatus::name);
      if (status != running.end() && status->flow.has_open_window)
        outcome_.warnings.push_back(
            fmt::format("{}: {} may yet have rows: a window of {} is still open; advance the time", place_, output, name));
    }
  }

  Result<void> warn_of_open_windows(const std::string& alert) {
    WEIR_TRY(const std::vector<engine::StatementResult> results, node_.execute("SHOW WAITING FIRINGS"));
    for (const Row& row : results.back().rows->rows) {
      if (columnar::text_of(row.front()) == alert)
        outcome_.warnings.push_back(fmt::format("{}: {} may yet fire: {}", place_, alert, columnar::text_of(row.back())));
    }
    return {};
  }

  Result<void> check_counters() {
    for (const engine::ObjectStatus& object : node_.objects()) {
      constexpr size_t kFailedFirings = std::size(kCounterNames) - 1;
      streams::RowIssue found[std::size(kCounterNames)];
      for (const streams::RowIssue& issue : object.job.issues) {
        const auto counter = static_cast<size_t>(issue.kind);
        if (issue.view.empty() && counter < kFailedFirings) found[counter] = issue;
      }
      if (object.kind == sql::ObjectKind::kAlert) {
        WEIR_TRY(const std::vector<alert::Firing> all, node_.firings(object.name));
        for (const alert::Firing& firing : all) {
          if (firing.state == alert::Firing::State::kFailed && found[kFailedFirings].count++ == 0)
            found[kFailedFirings].reason = firing.last_error;
        }
      }
      for (size_t i = 0; i < std::size(kCounterNames); ++i) {
        const int64_t expected = counters_[{std::string(kCounterNames[i]), object.name}];
        if (found[i].count == expected) continue;
        std::string text =
            fmt::format("{} of {}: expected {}, found {}", kCounterNames[i], object.name, expected, found[i].count);
        if (!found[i].reason.empty()) text += "\n  last reason: " + found[i].reason;
        if (!found[i].location.empty()) text += fmt::format(" ({})", found[i].location);
        add_failure(place_, text);
      }
    }
    return {};
  }

  const Pipeline& pipeline_;
  const TestCase& test_;
  TestNode node_;
  int64_t time_ms_;    // the time of the test; the node's clock is ahead of it by the waits
  std::string place_;  // of the current action or record
  Counters counters_;  // as expected so far
  // By object.
  std::map<std::string, int64_t> input_rows_;
  std::map<std::string, FiringCursor> cursors_;
  std::map<std::string, const Expect*> last_check_;
  TestOutcome outcome_;
};

}  // namespace

Result<TestOutcome> run_test(const Pipeline& pipeline, const TestCase& test) { return TestRun(pipeline, test).run(); }

}  // namespace weir::sqltest
