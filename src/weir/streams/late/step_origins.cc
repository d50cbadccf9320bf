#include "weir/streams/late/step_origins.h"

#include <utility>

#include "weir/columnar/row.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/time_steps.h"
#include "weir/streams/step_method.h"

namespace weir::streams {

StepOrigins::StepOrigins(const PlanNode& step) {
  switch (step.kind) {
    case PlanNode::Kind::kGroup: match_groups(step); break;
    case PlanNode::Kind::kJoin: match_join(step); break;
    case PlanNode::Kind::kUpsert: matches_.push_back({0, {.columns = step.key}, {.columns = step.key}}); break;
    case PlanNode::Kind::kUnnest: match_rows(step, 0); break;
    case PlanNode::Kind::kRank:
      match_rows(step, 0);
      matches_.push_back({0, {.expressions = step.columns}, {.expressions = step.columns}});
      break;
    default: break;
  }
}

void StepOrigins::match_rows(const PlanNode& step, size_t input) {
  const size_t first = input == 0 ? 0 : step.inputs[0]->schema->fields.size();
  Match match{input, {}, {}};
  for (size_t column = 0; column < step.inputs[input]->schema->fields.size(); ++column) {
    match.of_input.columns.push_back(column);
    match.of_output.columns.push_back(first + column);
  }
  matches_.push_back(std::move(match));
}

void StepOrigins::match_groups(const PlanNode& group) {
  const WindowedGroup* const windowed = group.method != nullptr ? group.method->windowed_group() : nullptr;
  Match match{0, {}, {}};
  for (size_t key = 0; key < group.columns.size(); ++key) {
    if (windowed == nullptr || windowed->roles[key] == KeyRole::kOther) {
      match.of_input.expressions.push_back(group.columns[key]);
      match.of_output.columns.push_back(key);
      continue;
    }
    position_ = group.columns[key];
    (windowed->roles[key] == KeyRole::kWindowStart ? start_column_ : end_column_) = key;
  }
  matches_.push_back(std::move(match));
  if (windowed == nullptr) return;
  window_us_ = windowed->window.window_us;
  if (windowed->window.window_kind != PlanNode::WindowKind::kSession) grid_.emplace(windowed->window);
}

void StepOrigins::match_join(const PlanNode& join) {
  if (join.method == nullptr) {
    match_rows(join, 0);
    match_rows(join, 1);
  } else if (!join.temporal || join.temporal->kind == TemporalMatch::Kind::kCurrent) {
    return;  // HashJoin
  }
  // A right row also changes the results of stored left rows.
  Match match{1, {}, {}};
  for (const JoinKey& key : join.join_keys) {
    match.of_input.expressions.push_back(key.right);
    match.of_output.expressions.push_back(key.left);
  }
  matches_.push_back(std::move(match));
}

std::vector<std::string> StepOrigins::keys_of(const Key& key, const Batch& rows) {
  std::vector<std::string> keys(rows.rows);
  const auto append = [&](const columnar::Column& column) {
    for (uint32_t row = 0; row < rows.rows; ++row) append_key(keys[row], column, row);
  };
  columnar::RowErrors errors;  // the operator reports them
  for (const size_t column : key.columns) append(*rows.columns[column]);
  for (const ExpressionPtr& expression : key.expressions) append(*expression->evaluate(rows, nullptr, errors));
  return keys;
}

void StepOrigins::add_input(size_t input, const Batch& rows) {
  if (rows.origins.empty()) return;
  columnar::RowErrors errors;
  const columnar::ColumnPtr positions = position_ != nullptr ? position_->evaluate(rows, nullptr, errors) : nullptr;
  for (Match& match : matches_) {
    if (match.input != input) continue;
    const std::vector<std::string> keys = keys_of(match.of_input, rows);
    for (uint32_t row = 0; row < rows.rows; ++row) {
      const int64_t position = positions != nullptr ? positions->get<int64_t>(row) : 0;
      match.index.add(keys[row], rows.origin(row), grid_ ? grid_->end_of(position) - 1 : position);
    }
  }
}

OriginIndex::TimeRange StepOrigins::window_times(const Batch& rows, uint32_t row) const {
  OriginIndex::TimeRange times = OriginIndex::kAllTimes;
  if (start_column_) times.first = shifted_time(rows.columns[*start_column_]->get<TimestampUs>(row), grid_ ? 0 : -window_us_);
  if (end_column_) times.second = rows.columns[*end_column_]->get<TimestampUs>(row);
  if (start_column_ && !end_column_ && grid_) times.second = shifted_time(times.first, window_us_);
  return times;
}

void StepOrigins::set_origins(Batch& rows) {
  if (!rows.origins.empty()) return;
  for (Match& match : matches_) {
    if (match.index.bytes() == 0) continue;
    const std::vector<std::string> keys = keys_of(match.of_output, rows);
    rows.origins.resize(rows.rows);
    for (uint32_t row = 0; row < rows.rows; ++row) {
      if (rows.origins[row] == nullptr) rows.origins[row] = match.index.find(keys[row], window_times(rows, row));
    }
  }
}

void StepOrigins::clear() {
  for (Match& match : matches_) match.index.clear();
}

size_t StepOrigins::bytes() const {
  size_t bytes = 0;
  for (const Match& match : matches_) bytes += match.index.bytes();
  return bytes;
}

void StepOrigins::limit(size_t bytes_max) {
  for (Match& match : matches_) match.index.limit(bytes_max);
}

}  // namespace weir::streams
