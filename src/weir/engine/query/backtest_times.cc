#include "weir/engine/query/backtest_times.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "weir/alert/tick_rows.h"
#include "weir/streams/source/source_columns.h"

namespace weir::engine {
namespace {

using TimeCandidates = std::vector<columnar::ExpressionPtr>;

std::vector<size_t> candidate_columns(const columnar::Expression& expression) {
  std::vector<size_t> columns;
  expression.collect_columns(columns);
  return columns;
}

bool is_candidate_time(const columnar::Expression& expression) {
  using enum columnar::TypeKind;
  const columnar::TypeKind kind = expression.type().kind;
  return (kind == kTimestamptz || kind == kTimestamp || kind == kDate) && !candidate_columns(expression).empty();
}

// The time that `expression` rounds, or null.
columnar::ExpressionPtr time_before_rounding(const columnar::Expression& expression) {
  const auto operands = expression.operands();
  if (operands.size() > 1 && (expression.function() == "date_bin" || expression.function() == "date_trunc")) return operands[1];
  for (const columnar::ExpressionPtr& operand : operands) {
    if (columnar::ExpressionPtr time = time_before_rounding(*operand)) return time;
  }
  return nullptr;
}

// Adds to `found` the times that the steps directly above `source` compute, those of a GROUP BY first. Returns the columns of
// `step` as expressions over the source, or nothing if it does more than filter and project.
TimeCandidates collect_candidate_times(const streams::PlanNode& step, const std::string& source, const TimeCandidates& columns,
                                       TimeCandidates& found) {
  using enum streams::PlanNode::Kind;
  constexpr uint64_t kSizeMax = 500;  // substitution can grow an expression exponentially
  if (step.kind == kSource && step.name == source) return columns;
  TimeCandidates below;
  for (const streams::PlanPtr& input : step.inputs) below = collect_candidate_times(*input, source, columns, found);
  if (below.empty() || step.kind == kTimeFilter) return below;
  if (step.kind != kMap && step.kind != kGroup) return {};
  TimeCandidates computed;
  TimeCandidates times;
  for (const columnar::ExpressionPtr& column : step.columns) {
    const columnar::ExpressionPtr& value = computed.emplace_back(column->substitute(below));
    if (value->size() > kSizeMax) return {};
    const columnar::ExpressionPtr rounded = time_before_rounding(*value);
    if (rounded != nullptr || is_candidate_time(*value)) times.push_back(rounded != nullptr ? rounded : value);
  }
  found.insert(step.kind == kGroup ? found.begin() : found.end(), times.begin(), times.end());
  return step.kind == kMap ? computed : TimeCandidates();
}

Result<columnar::ExpressionPtr> candidate_in_zone(const columnar::ExpressionPtr& time, const std::string& zone) {
  using enum columnar::TypeKind;
  if (time->type().kind == kTimestamptz) return time;
  WEIR_TRY(const columnar::ExpressionPtr local, columnar::make_cast(time, {kTimestamp}));
  return columnar::make_call("timezone", {columnar::make_literal({{kText}, zone.empty() ? std::string("UTC") : zone}), local});
}

// Whether most records were written in the same millisecond as the one before them, and well after their own time.
bool is_bulk_load(const columnar::Column& times, const columnar::Column& stamps, const std::vector<uint32_t>& rows) {
  constexpr int64_t kLagMinUs = 60'000'000;
  size_t loaded = 0;
  for (size_t i = 0; i < rows.size(); ++i) {
    const auto stamp = stamps.get<int64_t>(rows[i]);
    if ((i == 0 || stamp == stamps.get<int64_t>(rows[i - 1])) && times.get<int64_t>(rows[i]) + kLagMinUs < stamp) ++loaded;
  }
  return 2 * loaded > rows.size();
}

}  // namespace

BacktestTimes::BacktestTimes(const streams::SourceDefinition& source, const streams::PlanNode& plan, std::string_view column,
                             const std::string& zone)
    : stamp_column_(alert::TickRows::hidden_column(source, streams::HiddenColumn::kTimestamp)) {
  // The last record of a key wins, so those records must keep their order.
  if (source.time_column || !source.key.empty() || !source.checkpoint_topic.empty()) return;
  const std::vector<columnar::Field>& fields = source.schema->fields;
  TimeCandidates columns;
  for (const columnar::Field& field : fields) columns.push_back(columnar::make_column(columns.size(), field.type, field.name));
  TimeCandidates candidates;
  collect_candidate_times(plan, source.name, columns, candidates);
  const std::vector<size_t> read = streams::columns_read(plan, source.name);
  for (const size_t index : read) candidates.push_back(columns[index]);
  candidates.insert(candidates.end(), columns.begin(), columns.end());
  for (const columnar::ExpressionPtr& candidate : candidates) {
    if (!is_candidate_time(*candidate)) continue;
    const std::vector<size_t> inputs = candidate_columns(*candidate);
    const size_t first = inputs.front();
    if (std::ranges::max(inputs) >= source.declared || (!column.empty() && fields[first].name != column)) continue;
    // Such a query may measure how late the records are.
    if (column.empty() && std::ranges::binary_search(read, first) && std::ranges::binary_search(read, stamp_column_)) return;
    // A time that is computed from another, such as its date or an expiry, is not when the event happened.
    const bool is_derived = inputs.size() == 1 && candidate->function() != "at time zone" && is_candidate_time(*columns[first]);
    time_ = candidate_in_zone(is_derived ? columns[first] : candidate, zone).value_or(nullptr);
    name_ = fields[first].name;
    if (!column.empty()) is_used_ = time_ != nullptr;
    return;
  }
}

bool BacktestTimes::reads_column(size_t column) const {
  return time_ != nullptr && std::ranges::count(candidate_columns(*time_), column) > 0;
}

columnar::Batch BacktestTimes::apply(columnar::Batch rows) {
  constexpr int64_t kMagnitudeMax = INT64_MAX / 8;  // excludes the infinities
  if (time_ == nullptr || !is_used_.value_or(true) || rows.rows == 0) return rows;
  columnar::RowErrors errors;  // the alert reports those of its own query
  const columnar::ColumnPtr times = time_->evaluate(rows, nullptr, errors);
  columnar::ColumnPtr& stamps = rows.columns[stamp_column_];
  std::vector<uint32_t> timed;
  for (uint32_t row = 0; row < rows.rows; ++row) {
    if (times->is_null(row) || stamps->is_null(row)) continue;
    if (const auto time = times->get<int64_t>(row); time > -kMagnitudeMax && time < kMagnitudeMax) timed.push_back(row);
  }
  if (!is_used_.has_value()) is_used_ = is_bulk_load(*times, *stamps, timed);
  if (!previous_ && !timed.empty()) previous_ = times->get<int64_t>(timed.front());
  if (!is_used() || !previous_) return rows;
  columnar::ColumnBuilder moved(stamps->type);
  for (uint32_t row = 0; row < rows.rows; ++row) {
    if (std::ranges::binary_search(timed, row)) previous_ = std::min(times->get<int64_t>(row), stamps->get<int64_t>(row));
    moved.add(*previous_);
  }
  stamps = moved.finish();
  return rows;
}

}  // namespace weir::engine
