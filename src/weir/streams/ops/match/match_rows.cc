#include "weir/streams/ops/match/match_rows.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <tuple>

#include "weir/base/assert.h"
#include "weir/streams/ops/map.h"

namespace weir::streams {

std::pair<uint64_t, uint64_t> PartialMatch::rows_of(std::optional<size_t> variable) const {
  uint64_t begin = start;
  for (size_t i = 0; i < counts.size(); begin += counts[i++]) {
    if (i == variable) return {begin, begin + counts[i]};
  }
  return {variable ? begin : start, begin};
}

MatchRows::MatchRows(const PlanNode& step, std::string name)
    : table_(std::move(name), Table::Order::kHashed),
      codec_(step.inputs[0]->schema),
      position_column_(step.pattern->position_column),
      read_rows_(step.inputs[0]->schema) {}

void MatchRows::select(std::string_view partition) {
  key_ = partition;
  partition_size_ = partition.size();
}

std::string_view MatchRows::key_of(uint64_t number) {
  key_.resize(partition_size_);
  append_count(key_, number);
  return key_;
}

// Returns the size of the row.
size_t MatchRows::read(uint64_t number) {
  std::string buffer;
  const std::string_view row = table_.peek(key_of(number), buffer).value_or("");
  WEIR_ASSERT(!row.empty(), table_.name(), number);
  codec_.read(row, read_rows_);
  read_rows_.end_row();
  if (position_column_) read_numbers_.add(static_cast<int64_t>(number));
  ++read_count_;
  return row.size();
}

Batch MatchRows::take_read_rows() {
  Batch rows = read_rows_.finish();
  if (position_column_) rows.columns[*position_column_] = read_numbers_.finish();
  return rows;
}

Batch MatchRows::evaluate(const std::vector<PatternValue>& values, std::span<const PartialMatch> matches, RowErrors& errors) {
  Batch result{.rows = static_cast<uint32_t>(matches.size())};
  for (const PatternValue& value : values) {
    result.columns.push_back(value.aggregate ? aggregate(*value.aggregate, value.variable, matches, errors)
                                             : navigate(value, matches, errors));
  }
  return result;
}

ColumnPtr MatchRows::navigate(const PatternValue& value, std::span<const PartialMatch> matches, RowErrors& errors) {
  constexpr uint32_t kNoRow = UINT32_MAX;
  std::vector<uint32_t> places(matches.size(), kNoRow);  // among the rows that are read
  uint64_t previous = UINT64_MAX;
  for (size_t i = 0; i < matches.size(); ++i) {
    const auto [begin, end] = matches[i].rows_of(value.variable);
    if (value.offset >= end - begin) continue;
    const uint64_t number = value.is_first ? begin + value.offset : end - 1 - value.offset;
    if (std::exchange(previous, number) != number) read(number);
    places[i] = read_rows_.rows() - 1;
  }
  if (read_rows_.rows() == 0) return columnar::null_column(value.type(), static_cast<uint32_t>(matches.size()));
  RowErrors failed;
  const ColumnPtr found = value.argument->evaluate(take_read_rows(), nullptr, failed);
  ColumnBuilder result(found->type);
  for (const uint32_t place : places) {
    const auto error = std::ranges::find(failed, place, &columnar::RowError::row);
    if (error != failed.end()) errors.push_back({result.rows(), error->state, error->reason});
    place == kNoRow ? result.add_null() : result.add_from(*found, place);
  }
  return result.finish();
}

// Ranges that have the same end share one state, from the shortest to the longest, so that each row is added once.
ColumnPtr MatchRows::aggregate(const columnar::Aggregate& function, std::optional<size_t> variable,
                               std::span<const PartialMatch> matches, RowErrors& errors) {
  AccumulatorPtr& accumulator = accumulators_[&function];
  if (accumulator == nullptr) accumulator = make_accumulator(function, {.is_append_only = true, .table = "values"});
  std::vector<std::tuple<uint64_t, uint64_t, uint32_t>> ranges;
  for (uint32_t i = 0; i < matches.size(); ++i) {
    const auto [begin, end] = matches[i].rows_of(variable);
    ranges.emplace_back(end, begin, i);
  }
  std::ranges::sort(ranges, std::greater());
  ColumnBuilder results(function.type);
  std::vector<uint32_t> places(matches.size());
  for (size_t i = 0; i < ranges.size();) {
    std::string state(accumulator->size(), '\0');
    char* const state_row = state.data();
    const std::string_view group = "g";
    const GroupStates states{{&group, 1}, {&state_row, 1}};
    RowErrors of_rows;
    const uint64_t end = std::get<0>(ranges[i]);
    for (uint64_t added_from = end; i < ranges.size() && std::get<0>(ranges[i]) == end; ++i) {
      const auto [same_end, begin, match] = ranges[i];
      accumulate(function, begin, std::exchange(added_from, begin), states, of_rows);
      places[match] = results.rows();
      RowErrors failed = of_rows;
      accumulator->finish(states, results, failed);
      if (!failed.empty()) errors.push_back({match, failed[0].state, failed[0].reason});
    }
    for (Table* const table : accumulator->tables()) {
      table->clear();
      table->take_changes([](std::string_view, std::optional<std::string_view>) {});
    }
  }
  return pick(*results.finish(), places);
}

// Keeps only the first error.
void MatchRows::accumulate(const columnar::Aggregate& function, uint64_t begin, uint64_t end, const GroupStates& state,
                           RowErrors& errors) {
  while (begin < end && errors.empty()) {
    for (size_t bytes = 0; begin < end && !read_rows_.is_full() && bytes < kStepBytesMax;) bytes += read(begin++);
    const Batch batch = take_read_rows();
    std::vector<uint32_t> rows(batch.rows);
    std::iota(rows.begin(), rows.end(), 0);
    if (function.filter != nullptr) select_true(*function.filter->evaluate(batch, nullptr, errors), nullptr, rows);
    const ColumnPtr values =
        function.argument == nullptr || rows.empty() ? nullptr : function.argument->evaluate(batch, &rows, errors);
    if (values != nullptr) std::erase_if(rows, [&](uint32_t row) { return values->is_null(row); });
    const std::vector<int64_t> weights(rows.size(), 1);
    const std::vector<uint32_t> groups(rows.size());
    if (!rows.empty()) accumulators_[&function]->add(values, {rows, weights, groups}, state);
  }
  if (errors.size() > 1) errors.resize(1);
}

}  // namespace weir::streams
