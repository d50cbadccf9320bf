// The operator of MATCH_RECOGNIZE. Rows wait until their time closes, and then advance the matches of their partition in order.
//
// Invariants: a partition has state only while it has a partial match. It then has the rows from the start of its first match on,
// and one timer, at that match's deadline.
//
// Format:
// - waiting: (time, further sort keys, row) -> WaitingCopies
// - partitions: key -> MatchPartition
// - releases, deadlines: (time, key) -> nothing. A timer is in `releases` if a complete match waits for it.
#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include <fmt/core.h>

#include "weir/base/memory_charge.h"
#include "weir/columnar/time/infinity.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/ops/map.h"
#include "weir/streams/ops/match/match_automaton.h"
#include "weir/streams/ops/time/closing.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/time_steps.h"
#include "weir/streams/step_limit.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

constexpr size_t kMatchRowsPerStep = 512;
constexpr uint64_t kMatchWorkPerStep = 32'768;  // in partial matches and stored rows that are read

struct WaitingCopies {
  int64_t count = 0;
  uint64_t row_begin = 0;  // in the key
};

struct MatchPartition {
  static MatchPartition decode(std::string_view bytes) {
    if (bytes.empty()) return {};
    MatchPartition partition{.next_row = take_count(bytes), .row_bytes_max = take_count(bytes)};
    while (!bytes.empty()) {
      PartialMatch& match = partition.matches.emplace_back();
      match.start = take_count(bytes);
      match.deadline = static_cast<TimestampUs>(take_count(bytes));
      match.is_complete = take_count(bytes) != 0;
      match.counts.resize(take_count(bytes));
      for (uint64_t& count : match.counts) count = take_count(bytes);
    }
    return partition;
  }

  std::string encode() const {
    std::string bytes;
    append_count(bytes, next_row);
    append_count(bytes, row_bytes_max);
    for (const PartialMatch& match : matches) {
      append_count(bytes, match.start);
      append_count(bytes, static_cast<uint64_t>(match.deadline));
      append_count(bytes, match.is_complete ? 1 : 0);
      append_count(bytes, match.counts.size());
      for (const uint64_t count : match.counts) append_count(bytes, count);
    }
    return bytes;
  }

  uint64_t first_row() const { return matches.empty() ? next_row : matches.front().start; }

  // Removes and returns as many of `rest` as one batch of their rows can hold.
  std::span<const PartialMatch> take_batch(std::span<const PartialMatch>& rest) const {
    const size_t count = std::min(rest.size(), std::clamp<size_t>(kStepBytesMax / row_bytes_max, 1, columnar::kBatchRowsMax));
    return std::exchange(rest, rest.subspan(count)).first(count);
  }

  uint64_t next_row = 0;
  uint64_t row_bytes_max = 1;
  std::vector<PartialMatch> matches = {};
};

// Waiting rows, in order, with the results of the variables' row conditions.
struct DueMatchRows {
  std::vector<std::string> keys;
  Batch batch;
  std::vector<ColumnPtr> conditions;
  std::vector<RowErrors> errors;  // reported only if a match reaches the variable
};

class MatchRecognize final : public Operator {
 public:
  MatchRecognize(const PlanNode& step, const std::string& name, std::optional<Closing> closing)
      : step_(step),
        closing_(std::move(closing)),
        automaton_(step.pattern),
        codec_(step.inputs[0]->schema),
        waiting_(name + ".waiting", Table::Order::kSorted),
        partitions_(name + ".partitions", Table::Order::kHashed),
        releases_(name + ".releases", Table::Order::kSorted),
        deadlines_(name + ".deadlines", Table::Order::kSorted),
        rows_(step, name + ".rows"),
        progress_(name + ".progress"),
        results_(step.schema) {
    for (const ExpressionPtr& key : step.columns) key->collect_columns(key_columns_);
    for (const columnar::SortKey& key : step.order) key.value->collect_columns(order_columns_);
  }

  std::vector<Table*> tables() override {
    return {&waiting_, &partitions_, &releases_, &deadlines_, &rows_.table(), &progress_.table()};
  }

  // Silence does not end a partial match that holds back no result, because a later record may still continue it.
  std::optional<TimestampUs> next_watermark_timer() const override {
    const TimestampUs time = std::min(first_time_in(waiting_).value_or(INT64_MAX), first_time_in(releases_).value_or(INT64_MAX));
    return closing_ && time != INT64_MAX ? closing_->closes_at(time) : std::nullopt;
  }

  Step change(size_t, const Batch& delta, Output& out) override {
    has_input_ = true;
    const columnar::Column& times = *delta.columns[step_.time_column];
    const TimestampUs closed = closing_ ? closing_->closed_at(progress_.get()) : kNoTime;
    std::string key;
    for (uint32_t row = 0; row < delta.rows; ++row) {
      const auto time = times.get<TimestampUs>(row);
      if (times.is_null(row) || columnar::is_infinite_time(time)) {
        count_untimed(delta, row, out);
      } else if (closing_ && time <= closed) {
        closing_->count_late(row, out);
      } else {
        key.clear();
        append_sorted_time(key, time);
        for (size_t i = 0; i < order_columns_.size(); ++i)
          append_ordered_key(key, *delta.columns[order_columns_[i]], row, step_.order[i].order);
        const size_t row_begin = key.size();
        codec_.append(key, delta, row);
        add_waiting(key, {delta.weight(row), row_begin});
      }
    }
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output& out) override {
    TimestampUs closed = INT64_MAX;
    if (closing_) {
      const bool is_needed = std::exchange(has_input_, false) || has_due(closing_->closed_at(at.watermark));
      closed = closing_->closed_at(progress_.advance(at.watermark, is_needed));
    }
    work_ = 0;
    result_bytes_ = 0;
    const std::optional<TimestampUs> next = first_time_in(waiting_);
    for (Table* const timers : {&releases_, &deadlines_}) expire(*timers, next ? std::min(closed, *next - 1) : closed, out);
    if (next && *next <= closed && has_room(out)) {
      const DueMatchRows due = read_due(closed);
      for (uint32_t row = 0; row < due.batch.rows && has_room(out); ++row) match_row(due, row, out);
    }
    if (results_.rows() > 0) out.batches.push_back(results_.finish());
    return has_due(closed) && !has_failed(out) ? Step::kMoreOutput : Step::kDone;
  }

 private:
  // An ad hoc query fails with its first error.
  bool has_failed(const Output& out) const { return !closing_ && !out.failed_rows.empty(); }
  bool has_room(const Output& out) const {
    return work_ < kMatchWorkPerStep && result_bytes_ < kStepBytesMax && !has_failed(out) && !is_memory_denied();
  }
  bool has_due(TimestampUs closed) const {
    return std::ranges::any_of(std::array{&waiting_, &releases_, &deadlines_},
                               [&](const Table* table) { return table->size() > 0 && first_time_in(*table) <= closed; });
  }

  // Returns the row in `key`.
  std::string_view add_waiting(std::string_view key, WaitingCopies added) {
    const Table::RowRef stored = waiting_.edit(key, sizeof(WaitingCopies));
    auto copies = load_stored<WaitingCopies>(stored.row.data());
    copies = {copies.count + added.count, stored.is_new ? added.row_begin : copies.row_begin};
    store_at(stored.row.data(), copies);
    if (copies.count == 0) waiting_.erase(key);
    return key.substr(copies.row_begin);
  }

  DueMatchRows read_due(TimestampUs closed) const {
    DueMatchRows due;
    columnar::BatchBuilder rows(step_.inputs[0]->schema);
    size_t bytes = 0;
    waiting_.scan({}, [&](std::string_view key, std::string_view value) {
      if (read_sorted_time(key) > closed) return false;
      auto copies = load_stored<WaitingCopies>(value);
      WEIR_ASSERT(copies.count > 0, waiting_.name(), copies.count);
      for (; copies.count > 0 && rows.rows() < kMatchRowsPerStep && bytes < kStepBytesMax; --copies.count) {
        codec_.read(key.substr(copies.row_begin), rows);
        rows.end_row();
        bytes += due.keys.emplace_back(key).size();
      }
      return copies.count == 0;
    });
    due.batch = rows.finish();
    due.errors.resize(step_.pattern->variables.size());
    for (size_t i = 0; i < due.errors.size(); ++i) {
      const ExpressionPtr& condition = automaton_.row_condition(i);
      due.conditions.push_back(condition == nullptr ? nullptr : condition->evaluate(due.batch, nullptr, due.errors[i]));
    }
    return due;
  }

  void expire(Table& timers, TimestampUs time, Output& out) {
    std::vector<std::string> keys;
    timers.scan({}, [&](std::string_view key, std::string_view) {
      if (read_sorted_time(key) > time) return false;
      keys.emplace_back(key.substr(kSortedTimeBytes));
      return keys.size() < kMatchRowsPerStep;
    });
    for (size_t i = 0; i < keys.size() && has_room(out); ++i)
      update(keys[i], [&](MatchPartition& partition) { emit_results(partition, time, out); });
  }

  void match_row(const DueMatchRows& due, uint32_t row, Output& out) {
    const RowPattern& pattern = *step_.pattern;
    const std::string_view bytes = add_waiting(due.keys[row], {.count = -1});
    std::string key;
    append_key(key, due.batch, row, key_columns_);
    const bool starts_nothing = pattern.variables[0].least > 0 && due.conditions[0] != nullptr && due.errors[0].empty() &&
                                !due.conditions[0]->get<bool>(row);
    if (starts_nothing && !partitions_.find(key)) return;
    update(key, [&](MatchPartition& partition) {
      const TimestampUs time = read_sorted_time(due.keys[row]);
      emit_results(partition, time - 1, out);
      rows_.put(partition.next_row, bytes);
      partition.row_bytes_max = std::max<uint64_t>(partition.row_bytes_max, bytes.size());
      RowErrors errors;
      const auto test = [&](size_t variable, std::span<const PartialMatch> matches) {
        if (due.conditions[variable] == nullptr) return test_each(partition, pattern.variables[variable], matches, errors);
        const auto error = std::ranges::find(due.errors[variable], row, &columnar::RowError::row);
        const bool has_error = error != due.errors[variable].end();
        if (has_error) errors.push_back(*error);
        return std::vector<bool>(matches.size(), !has_error && due.conditions[variable]->get<bool>(row));
      };
      const TimestampUs deadline = pattern.within_us ? shifted_time(time, *pattern.within_us - 1) : INT64_MAX;
      automaton_.advance(partition.matches, partition.next_row++, deadline, test);
      if (!errors.empty()) out.failed_rows.push_back({errors[0].reason, 1, errors[0].state});
      emit_results(partition, time - 1, out);
      if (partition.matches.size() > kPartialMatchesMax) report_limit(due.batch, row, out);
    });
  }

  // A condition that cannot be computed is false.
  std::vector<bool> test_each(const MatchPartition& partition, const PatternVariable& variable,
                              std::span<const PartialMatch> rest, RowErrors& errors) {
    std::vector<bool> fits;
    while (!rest.empty()) {
      RowErrors failed;
      const Batch values = rows_.evaluate(variable.values, partition.take_batch(rest), failed);
      const ColumnPtr holds = variable.condition->evaluate(values, nullptr, failed);
      const size_t first = fits.size();
      for (uint32_t i = 0; i < values.rows; ++i) fits.push_back(holds->get<bool>(i));
      for (const columnar::RowError& error : failed) fits[first + error.row] = false;
      if (!failed.empty()) errors.push_back(failed[0]);
    }
    return fits;
  }

  void emit_results(MatchPartition& partition, TimestampUs time, Output& out) {
    const std::vector<PartialMatch> results = automaton_.take_results(partition.matches, time, out);
    for (std::span rest = results; !rest.empty();) {
      RowErrors errors;
      const Batch values = rows_.evaluate(step_.pattern->results, partition.take_batch(rest), errors);
      result_bytes_ += value_bytes(values);
      if (result_bytes_ > kStepBytesMax && !charge_memory(value_bytes(values))) return;
      std::vector<uint32_t> rows(values.rows);
      std::iota(rows.begin(), rows.end(), 0);
      drop_failed_rows(std::move(errors), values, rows, out);
      for (const uint32_t row : rows) {
        if (results_.is_full()) out.batches.push_back(results_.finish());
        results_.add_row(values, row, 1);
      }
    }
  }

  void update(const std::string& key, FunctionRef<void(MatchPartition&)> change) {
    MatchPartition partition = MatchPartition::decode(partitions_.find(key).value_or(""));
    const auto before = timer_of(key, partition);
    uint64_t row = partition.first_row();
    rows_.select(key);
    change(partition);
    for (; row < partition.first_row(); ++row, ++work_) rows_.erase(row);
    if (const auto after = timer_of(key, partition); after != before) {
      if (before.first != nullptr) before.first->erase(before.second);
      if (after.first != nullptr) after.first->put(after.second, "");
    }
    if (partition.matches.empty()) {
      partitions_.erase(key);
    } else {
      partitions_.put(key, partition.encode());
    }
    work_ += partition.matches.size() + rows_.take_read_count();
  }

  // Its table, or null, and its key.
  std::pair<Table*, std::string> timer_of(const std::string& key, const MatchPartition& partition) {
    if (partition.matches.empty()) return {};
    std::string timer;
    append_sorted_time(timer, partition.matches.front().deadline);
    return {std::ranges::any_of(partition.matches, &PartialMatch::is_complete) ? &releases_ : &deadlines_, timer + key};
  }

  void report_limit(const Batch& batch, uint32_t row, Output& out) const {
    std::string partition;
    for (const size_t column : key_columns_) {
      const columnar::Value value = batch.columns[column]->value(row);
      partition += fmt::format("{} {} = {:.100}", partition.empty() ? " for" : ",", batch.schema->fields[column].name,
                               value.is_null() ? "NULL" : text_of(value));
    }
    const std::string reason =
        fmt::format("MATCH_RECOGNIZE has more than {} partial matches{}. Shorten WITHIN, or restrict the input or the conditions",
                    kPartialMatchesMax, partition);
    if (closing_) throw StepLimitExceeded(reason);
    out.failed_rows.push_back({reason, 1, SqlState::kProgramLimitExceeded});
  }

  PlanNode step_;
  std::optional<Closing> closing_;
  MatchAutomaton automaton_;
  RankRowCodec codec_;
  std::vector<size_t> key_columns_;
  std::vector<size_t> order_columns_;
  Table waiting_;
  Table partitions_;
  Table releases_;
  Table deadlines_;
  MatchRows rows_;
  StoredTime progress_;  // the watermark
  bool has_input_ = false;
  // Of the current call.
  columnar::BatchBuilder results_;
  size_t result_bytes_ = 0;
  uint64_t work_ = 0;
};

}  // namespace

// The names of the step's columns state how they are computed.
std::string MatchMethod::stored_text(const PlanNode& step) const {
  std::string text = "match 1 " + (closing ? closing->stored_text() : "open");
  for (const SchemaPtr& schema : {step.inputs[0]->schema, step.schema}) {
    for (const columnar::Field& field : schema->fields) text += fmt::format(" {}::{}", field.name, name_of(field.type));
  }
  return text;
}

std::string MatchMethod::describe(const PlanNode& step) const { return pattern_text(step); }

StepState MatchMethod::state(const PlanNode& step) const {
  if (!closing) return {StepState::Growth::kPerRow, "all input rows"};
  return {StepState::Growth::kBounded, "the rows of each partial match",
          span_text(step.pattern->within_us.value_or(0) + closing->lateness_us) + " after its first row"};
}

void MatchMethod::refine(const PlanNode& step, const std::vector<PlanProperties>& /*inputs*/, PlanProperties& properties) const {
  if (!closing) return;
  // Closing::of() has added a microsecond to the lag of the input.
  for (WatermarkColumn& column : properties.watermark_columns) column.lag_us += closing->lag_us - 1;
}

std::unique_ptr<Operator> MatchMethod::make_operator(const PlanNode& step, const std::string& name) const {
  return std::make_unique<MatchRecognize>(step, name, closing);
}

}  // namespace weir::streams
