// Runs the scripts that README.md describes:  weir_replay [--seeds N] [--seed FIRST] FILE...
//
// Property: a view has the expected rows and a bounded state, wherever epochs end, and across restarts, held epochs and spilling.
// Fails if an operator loses a change, keeps state outside its tables, or never discards state.
#include <algorithm>
#include <fstream>
#include <iostream>
#include <sstream>

#include <fmt/format.h>

#include "random_edits.h"
#include "random_lags.h"
#include "random_records.h"
#include "replay_edits.h"
#include "replay_views.h"
#include "weir/alert/alert_dataflow.h"
#include "weir/columnar/time/time_text.h"
#include "weir/streams/row_record.h"
#include "weir/streams/sink/topic_sink.h"

namespace weir::replay {
namespace {

using Lines = std::vector<std::string>;

constexpr size_t kShownDifferencesMax = 12;
constexpr size_t kCountedFiringsMax = 1000;

Lines lines_of(const RowWeights& rows, bool shows_weights = false) {
  Lines lines;
  for (const auto& [text, weight] : rows) {
    if (shows_weights || weight < 0)
      lines.push_back(fmt::format("{}|{}", weight, text));
    else
      lines.insert(lines.end(), static_cast<size_t>(weight), text);
  }
  return lines;
}

void expect_same_rows(Lines expected, Lines actual, std::string_view subject) {
  std::ranges::sort(expected);
  std::ranges::sort(actual);
  if (expected == actual) return;
  const auto only_in = [](const Lines& a, const Lines& b) {
    Lines only;
    std::ranges::set_difference(a, b, std::back_inserter(only));
    only.resize(std::min(only.size(), kShownDifferencesMax));
    return fmt::format("{}", fmt::join(only, "\n    "));
  };
  throw Failure{fmt::format("{} has {} rows, expected {}\n  missing:\n    {}\n  unexpected:\n    {}", subject, actual.size(),
                            expected.size(), only_in(expected, actual), only_in(actual, expected))};
}

class Script {
 public:
  Script(const Lines& lines, Views::Mode mode, uint64_t seed) : lines_(lines), mode_(mode), views_(mode, seed), random_(seed) {}

  size_t line() const { return command_line_ + 1; }

  void run() {
    while (next_ < lines_.size()) {
      command_line_ = next_;
      std::string text = lines_[next_++];
      if (text.empty() || text.starts_with("--")) continue;
      const bool is_command = text.starts_with('\\');
      while ((!is_command || text.contains(" SELECT ")) && !text.ends_with(';') && next_ < lines_.size() &&
             !lines_[next_].empty() && !lines_[next_].starts_with('\\'))
        text += "\n" + lines_[next_++];
      is_command ? run_command(text) : run_statement(text);
    }
  }

 private:
  Lines read_block() {
    Lines block;
    while (next_ < lines_.size() && !lines_[next_].empty() && !lines_[next_].starts_with('\\')) block.push_back(lines_[next_++]);
    return block;
  }

  std::optional<Lines> read_expected() {
    if (next_ == lines_.size() || lines_[next_] != "----") return std::nullopt;
    ++next_;
    return read_block();
  }

  void finish_epoch() {
    views_.finish_epoch(now_);
    for (const auto& [view, query] : comparisons_) compare(view, query);
  }

  void process_pending() {
    for (const auto& [source, count] : views_.pending()) views_.deliver(source, count);
    finish_epoch();
  }

  void settle() {
    if (!views_.pending().empty() || views_.needs_epoch(now_)) process_pending();
  }

  void fuzz(size_t epochs) {
    const std::map<std::string, size_t> totals = views_.pending();
    while (!views_.pending().empty()) {
      for (size_t turn = 0; turn < 2 * totals.size(); ++turn) {
        const std::map<std::string, size_t> pending = views_.pending();
        if (pending.empty()) break;
        const auto& [source, left] = *std::next(pending.begin(), static_cast<ptrdiff_t>(random_.below(pending.size())));
        views_.deliver(source, std::min(left, 1 + random_.below(1 + totals.at(source) / std::max<size_t>(epochs, 1))));
      }
      finish_epoch();
    }
  }

  Result<RowWeights> rows_of(const sql::SelectRows& query) const {
    WEIR_TRY(const std::vector<columnar::Batch> batches, views_.query(*query.plan, now_));
    RowWeights rows;
    add_rows(batches, query.names.size(), rows);
    return rows;
  }

  Result<sql::SelectRows> plan_query(const std::string& text, int planner_version) const {
    sql::Catalog catalog = catalog_;
    catalog.set_planner_version(planner_version);
    WEIR_TRY(std::vector<sql::Prepared> prepared, sql::prepare(text, catalog, nullptr, now_));
    return std::get<sql::SelectRows>(std::move(prepared.front().what));
  }

  void compare(const std::string& view, const std::string& text) const {
    // The subquery makes the plan apply LIMIT.
    const std::string wrapped =
        fmt::format("SELECT * FROM ({}) AS compared", text.ends_with(';') ? text.substr(0, text.size() - 1) : text);
    Result<sql::SelectRows> query = plan_query(wrapped, kGeneralPlannerVersion);
    if (!query || needs_methods(*query->plan)) query = plan_query(wrapped, sql::kPlannerVersion);
    expect_same_rows(lines_of(value_or_throw(rows_of(value_or_throw(std::move(query))))), lines_of(views_.rows(view)),
                     "view " + view);
  }

  static bool needs_methods(const streams::PlanNode& plan) {
    const auto has_offset = [](const streams::RankFunction& rank) { return rank.frame.begin_offset || rank.frame.end_offset; };
    return plan.window_kind != streams::PlanNode::WindowKind::kFixed || !plan.time_zone.empty() || plan.temporal ||
           plan.kind == streams::PlanNode::Kind::kTimeFilter || (plan.kind == streams::PlanNode::Kind::kJoin && plan.condition) ||
           std::ranges::any_of(plan.ranks, has_offset) ||
           std::ranges::any_of(plan.inputs, [](const streams::PlanPtr& input) { return needs_methods(*input); });
  }

  std::string query_of(const std::string& view) const {
    const sql::ObjectPtr object = catalog_.find(view);
    if (object == nullptr) throw Failure{"unknown view " + view};
    return object->text.substr(std::min(object->text.find(" AS "), object->text.find(" AS\n")) + 4);
  }

  // Calls `visit` once for each copy of each row of the query.
  template <typename Visit>
  void for_each_row(const sql::SelectRows& query, const std::vector<columnar::ExpressionPtr>& columns, Visit visit) const {
    for (columnar::Batch& batch : value_or_throw(views_.query(*query.plan, now_))) {
      columnar::RowErrors errors;
      std::vector<columnar::ColumnPtr> values = batch.columns;
      values.resize(columns.empty() ? query.names.size() : columns.size());
      for (size_t i = 0; i < columns.size(); ++i) values[i] = columns[i]->evaluate(batch, nullptr, errors);
      for (uint32_t index = 0; index < batch.rows; ++index) {
        Row row;
        for (const columnar::ColumnPtr& column : values) row.push_back(column->value(index));
        for (int64_t copy = 0; copy < batch.weight(index); ++copy) visit(row);
      }
    }
  }

  void write_rows(const sql::InsertRows& insert) {
    const streams::SourceDefinition& table = views_.source(insert.table->name);
    const auto write = [&](const Row& row) {
      Record record{.key = {}, .value = {}, .timestamp = now_};
      if (!table.key.empty()) record.key = streams::record_key(*table.schema, row, table.key);
      if (insert.kind != sql::InsertRows::Kind::kDelete) record.value = streams::table_record_value(*table.schema, row);
      views_.produce(table.name, std::move(record));
    };
    std::ranges::for_each(insert.rows, write);
    if (!insert.query) return;
    settle();
    for_each_row(*insert.query, insert.columns, write);
  }

  Result<Lines> execute(const std::string& text) {
    WEIR_TRY(const std::vector<sql::Prepared> statements, sql::prepare(text, catalog_, nullptr, now_));
    Lines output;
    for (const sql::Prepared& statement : statements) {
      pipeline_.add(statement);
      if (const auto* insert = std::get_if<sql::InsertRows>(&statement.what)) write_rows(*insert);
      if (const auto* drop = std::get_if<sql::DropObjects>(&statement.what)) {
        for (const std::string& name : drop->names) {
          pipeline_.remove(name);
          comparisons_.erase(name);
        }
      }
      if (const auto* result = std::get_if<sql::TextResult>(&statement.what)) {
        std::istringstream in(result->text);
        for (std::string line; std::getline(in, line);) output.push_back(line);
      }
      if (const auto* query = std::get_if<sql::SelectRows>(&statement.what)) {
        settle();
        WEIR_TRY(const RowWeights rows, rows_of(*query));
        output = lines_of(rows);
      }
    }
    return output;
  }

  void run_statement(const std::string& text) {
    const Result<Lines> output = execute(text);
    const std::optional<Lines> expected = read_expected();
    if (expected && !expected->empty() && expected->front().starts_with("error: ")) {
      const std::string actual = output ? "no error" : "error: " + std::string(output.error().message());
      if (!actual.starts_with(expected->front())) throw Failure{actual};
      return;
    }
    const Lines lines = value_or_throw(output);
    if (expected)
      expect_same_rows(*expected, lines, "the result");
    else if (!lines.empty())
      throw Failure{fmt::format("the script does not state the expected output:\n{}", fmt::join(lines, "\n"))};
  }

  static columnar::TimestampUs time_of(std::string text) {
    std::erase(text, '\'');
    const auto time = columnar::parse_timestamptz(text);
    if (!time) throw Failure{"invalid time " + text};
    return *time;
  }

  void produce(const std::string& command, const std::string& source, const std::string& rest) {
    if (command == "\\produce") {
      for (std::string& value : read_block()) views_.produce(source, {{}, std::move(value), now_});
    } else if (command == "\\generate") {
      const sql::SelectRows query = value_or_throw(plan_query(rest, sql::kPlannerVersion));
      for_each_row(query, {},
                   [&](const Row& row) { views_.produce(source, {{}, streams::record_value(*query.plan->schema, row), now_}); });
    } else {
      std::istringstream in(rest);
      int64_t count = 0;
      in >> count;
      const Lines columns{std::istream_iterator<std::string>(in), {}};
      const int64_t first = std::exchange(random_counts_[source], random_counts_[source] + count);
      for (Record& record : random_records(views_.source(source), columns, first, count, now_, random_))
        views_.produce(source, std::move(record));
    }
  }

  void check(const std::string& command, const std::string& view, const std::string& rest) {
    if (command == "\\compare") {
      comparisons_[view] = rest.empty() ? query_of(view) : rest;
      // Pending records are left to a later \fuzz.
      if (!views_.pending().empty()) return;
      finish_epoch();
      return;
    }
    settle();
    const auto expect = [&](bool holds, int64_t actual) {
      if (!holds) throw Failure{fmt::format("the number is {}", actual)};
    };
    if (command == "\\changes") {
      expect_same_rows(read_expected().value_or(Lines()), lines_of(views_.take_changes(view), true), "the changes");
    } else if (command == "\\state") {
      const auto rows = static_cast<int64_t>(views_.state_rows(view));
      expect(rest.ends_with(" exactly") ? rows == std::stoll(rest) : rows <= std::stoll(rest), rows);
    } else if (command == "\\written") {
      const int64_t rows = views_.take_written_rows(view);
      expect(rows <= std::stoll(rest), rows);
    } else if (command == "\\late") {
      expect(views_.late_rows(view) == std::stoll(rest), views_.late_rows(view));
    } else if (command == "\\output") {
      expect(output_count(view) == std::stoll(rest), output_count(view));
    } else if (command == "\\failed") {
      expect(views_.failed_rows(view) == std::stoll(rest), views_.failed_rows(view));
    } else {
      throw Failure{"unknown command " + command};
    }
  }

  void replace(Pipeline::Edit edit) {
    for (std::string text; next_ < lines_.size() && lines_[next_] != "----";) {
      text += lines_[next_++] + "\n";
      if (text.ends_with(";\n")) edit.statements.push_back(std::exchange(text, {}));
    }
    if (!views_.hold_pending()) process_pending();
    Lines outcomes;
    for (const auto& [name, outcome] : pipeline_.replace(edit)) {
      outcomes.push_back(fmt::format("{}: {}", name, outcome));
      if (!edit.is_dry_run) comparisons_.erase(name);
    }
    comparisons_.erase(edit.renamed);
    expect_same_rows(read_expected().value_or(Lines()), outcomes, "the outcome");
    finish_epoch();
  }

  // The records of a sink, or the firings of an alert.
  int64_t output_count(const std::string& name) const {
    const streams::Dataflow& output = views_.output(name);
    if (const auto* const sink = dynamic_cast<const streams::TopicSink*>(&output))
      return static_cast<int64_t>(sink->outbox().unsent());
    return std::ssize(dynamic_cast<const alert::AlertDataflow&>(output).firings(kCountedFiringsMax));
  }

  void run_command(const std::string& text) {
    std::istringstream in(text);
    std::string command;
    std::string name;
    std::string rest;
    in >> command >> name >> std::ws;
    std::getline(in, rest, '\0');
    if (command == "\\produce" || command == "\\generate" || command == "\\random") {
      produce(command, name, rest);
    } else if (command == "\\clock") {
      now_ = time_of(rest.empty() ? name : name + " " + rest);
    } else if (command == "\\watermark") {
      views_.raise_watermark(time_of(rest.empty() ? name : name + " " + rest));
      process_pending();
    } else if (command == "\\idle") {
      process_pending();
      views_.set_idle_clock(time_of(name + " " + rest));
      process_pending();
    } else if (command == "\\epoch") {
      process_pending();
    } else if (command == "\\fuzz") {
      fuzz(std::stoul(name));
    } else if (command == "\\restart") {
      settle();
      views_.restart();
    } else if (command == "\\planner") {
      catalog_.set_planner_version(std::stoi(name));
    } else if (command == "\\lags") {
      for (int chain = std::stoi(name); chain > 0; --chain) check_random_lags(mode_, random_);
    } else if (command == "\\replace" || command == "\\plan") {
      replace({.renamed = name, .is_dry_run = command == "\\plan"});
    } else if (command == "\\trim") {
      settle();
      views_.trim(name);
    } else if (command == "\\edits") {
      for (int sequence = std::stoi(name); sequence > 0; --sequence) check_random_edits(mode_, random_);
    } else if (command == "\\planted") {
      check_planted_bug(name, std::stoi(rest), mode_, random_);
    } else if (command == "\\uncompare") {
      comparisons_.erase(name);
    } else {
      check(command, name, rest);
    }
  }

  static constexpr int kGeneralPlannerVersion = 4;

  const Lines& lines_;
  size_t next_ = 0;
  size_t command_line_ = 0;
  sql::Catalog catalog_;
  Views::Mode mode_;
  Views views_;
  Pipeline pipeline_{catalog_, views_};
  Prng random_;
  columnar::TimestampUs now_ = time_of("2030-01-01 00:00:00");
  std::map<std::string, std::string> comparisons_;  // the query of each compared view
  std::map<std::string, int64_t> random_counts_;
};

bool run_file(const std::string& path, uint64_t first_seed, uint64_t seeds) {
  std::ifstream in(path);
  Lines lines;
  for (std::string line; std::getline(in, line);) lines.push_back(line);
  if (lines.empty()) {
    std::cout << path << ": missing or empty\n";
    return false;
  }
  const auto is_random = [](const std::string& line) {
    return line.starts_with("\\random") || line.starts_with("\\fuzz") || line.starts_with("\\lags") ||
           line.starts_with("\\edits");
  };
  for (uint64_t seed = first_seed; seed < first_seed + (std::ranges::any_of(lines, is_random) ? seeds : 1); ++seed) {
    for (const auto& [mode, name] :
         {std::pair{Views::Mode::kPlain, "as written"}, std::pair{Views::Mode::kRestart, "with restarts"},
          std::pair{Views::Mode::kSpill, "with spilling"}, std::pair{Views::Mode::kHold, "with held epochs"}}) {
      Script script(lines, mode, seed);
      try {
        script.run();
      } catch (const Failure& failure) {
        std::cout << fmt::format("{}:{}: {}, seed {}: {}\n", path, script.line(), name, seed, failure.message);
        return false;
      }
    }
  }
  return true;
}

}  // namespace
}  // namespace weir::replay

int main(int count, char** arguments) {
  const std::vector<std::string> words(arguments + 1, arguments + count);
  uint64_t first_seed = 1;
  uint64_t seeds = 1;
  size_t passed = 0;
  size_t failed = 0;
  for (size_t i = 0; i < words.size(); ++i) {
    if ((words[i] == "--seed" || words[i] == "--seeds") && i + 1 < words.size()) {
      (words[i] == "--seed" ? first_seed : seeds) = std::stoull(words[i + 1]);
      ++i;
    } else {
      ++(weir::replay::run_file(words[i], first_seed, seeds) ? passed : failed);
    }
  }
  std::cout << fmt::format("{} passed, {} failed\n", passed, failed);
  return failed == 0 && passed > 0 ? 0 : 1;
}
