#include "weir/engine/backtest/backtest_times.h"

#include <algorithm>
#include <utility>

#include "weir/alert/tick_rows.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/source/source_columns.h"

namespace weir::engine {
namespace {

using TimeCandidates = std::vector<columnar::ExpressionPtr>;

bool is_candidate_time(const columnar::Expression& expression) {
  using enum columnar::TypeKind;
  const columnar::TypeKind kind = expression.type().kind;
  return (kind == kTimestamptz || kind == kTimestamp || kind == kDate) && !sql::columns_read(expression).empty();
}

// date_trunc casts a date to timestamptz, although the query names no zone for it.
columnar::ExpressionPtr date_before_cast(const columnar::ExpressionPtr& time) {
  const auto operands = time->operands();
  const bool is_cast = operands.size() == 1 && time->function() != "at time zone";
  return is_cast && operands[0]->type().kind == columnar::TypeKind::kDate ? operands[0] : time;
}

// The time that `expression` rounds, or null.
columnar::ExpressionPtr time_before_rounding(const columnar::Expression& expression) {
  const auto operands = expression.operands();
  // Outside UTC, a call has its name only in its text.
  const bool is_truncation =
      expression.function() == "date_trunc" || (expression.function().empty() && expression.text().starts_with("(date_trunc("));
  if (operands.size() > 1 && (is_truncation || expression.function() == "date_bin") && is_candidate_time(*operands[1]))
    return expression.function().empty() ? operands[1] : date_before_cast(operands[1]);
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

// The inferred columns of a topic have their times as text, of which only the ISO form is unambiguous.
Result<columnar::ExpressionPtr> candidate_instant(const columnar::ExpressionPtr& value) {
  using enum columnar::TypeKind;
  WEIR_TRY(const columnar::ExpressionPtr time, columnar::make_cast(value, {kTimestamptz}));
  if (value->type().kind != kText) return time;
  WEIR_TRY(const columnar::ExpressionPtr is_iso,
           columnar::make_call("~~", {value, columnar::make_literal({{kText}, std::string("____-__-__%")})}));
  return columnar::make_case({{is_iso, time}}, nullptr);
}

std::vector<uint32_t> rows_with_own_time(const columnar::Column& times, const columnar::Column& stamps, uint32_t rows) {
  constexpr int64_t kMagnitudeMax = INT64_MAX / 8;  // excludes the infinities
  std::vector<uint32_t> timed;
  for (uint32_t row = 0; row < rows; ++row) {
    if (times.is_null(row) || stamps.is_null(row)) continue;
    if (const auto time = times.get<int64_t>(row); time > -kMagnitudeMax && time < kMagnitudeMax) timed.push_back(row);
  }
  return timed;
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

bool expires_keys(const streams::PlanNode& step) {
  return step.ttl_us != 0 || std::ranges::any_of(step.inputs, [](const streams::PlanPtr& input) { return expires_keys(*input); });
}

}  // namespace

BacktestTimes::BacktestTimes(const streams::SourceDefinition& source, const streams::PlanNode& plan, std::string_view column,
                             const std::string& zone)
    : stamp_column_(alert::TickRows::hidden_column(source, streams::HiddenColumn::kTimestamp)), is_requested_(!column.empty()) {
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
  const columnar::ZoneContext context{.zone = columnar::TimeZone::find_setting(zone).value_or(columnar::TimeZone())};
  const columnar::TimeZoneScope scope(context);
  for (const columnar::ExpressionPtr& candidate : candidates) {
    if (!is_candidate_time(*candidate) && candidate->type().kind != columnar::TypeKind::kText) continue;
    const std::vector<size_t> inputs = sql::columns_read(*candidate);
    const size_t first = inputs.front();
    if (std::ranges::max(inputs) >= source.declared || (is_requested_ && fields[first].name != column)) continue;
    // Such a query may measure how late the records are. A ttl also reads the timestamp, but does not show it.
    const bool reads_both = std::ranges::binary_search(read, first) && std::ranges::binary_search(read, stamp_column_);
    if (!is_requested_ && reads_both && is_candidate_time(*candidate) && !expires_keys(plan)) return;
    // A time that is computed from another, such as its date or an expiry, is not when the event happened.
    const bool is_derived = inputs.size() == 1 && candidate->function() != "at time zone" && is_candidate_time(*columns[first]);
    if (const auto time = candidate_instant(is_derived ? columns[first] : candidate))
      candidates_.push_back({*time, fields[first].name});
    if (is_candidate_time(*candidate)) return;
  }
}

bool BacktestTimes::reads_column(size_t column) const {
  return std::ranges::any_of(candidates_,
                             [&](const Candidate& one) { return std::ranges::count(sql::columns_read(*one.time), column) > 0; });
}

void BacktestTimes::choose(const columnar::Batch& rows) {
  const columnar::Column& stamps = *rows.columns[stamp_column_];
  for (const Candidate& candidate : candidates_) {
    columnar::RowErrors errors;
    const columnar::ColumnPtr times = candidate.time->evaluate(rows, nullptr, errors);
    const std::vector<uint32_t> timed = rows_with_own_time(*times, stamps, rows.rows);
    if (timed.size() <= (is_requested_ ? 0 : rows.rows / 2)) continue;
    if (!is_requested_ && !is_bulk_load(*times, stamps, timed)) break;
    previous_ = times->get<int64_t>(timed.front());
    candidates_ = {candidate};
    return;
  }
  candidates_.clear();
}

columnar::Batch BacktestTimes::apply(columnar::Batch rows) {
  if (rows.rows == 0) return rows;
  if (!is_used()) choose(rows);
  if (!is_used()) return rows;
  columnar::RowErrors errors;  // the alert reports those of its own query
  const columnar::ColumnPtr times = candidates_.front().time->evaluate(rows, nullptr, errors);
  columnar::ColumnPtr& stamps = rows.columns[stamp_column_];
  const std::vector<uint32_t> timed = rows_with_own_time(*times, *stamps, rows.rows);
  columnar::ColumnBuilder moved(stamps->type);
  for (uint32_t row = 0; row < rows.rows; ++row) {
    if (std::ranges::binary_search(timed, row)) previous_ = std::min(times->get<int64_t>(row), stamps->get<int64_t>(row));
    moved.add(*previous_);
  }
  stamps = moved.finish();
  return rows;
}

}  // namespace weir::engine
