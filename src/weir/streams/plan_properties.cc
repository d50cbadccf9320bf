#include "weir/streams/plan_properties.h"

#include <algorithm>
#include <cstdlib>
#include <numeric>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/row_pattern.h"
#include "weir/streams/shifted_watermark.h"
#include "weir/streams/step_method.h"
#include "weir/streams/window_starts.h"

namespace weir::streams {
namespace {

using UniqueKey = std::vector<size_t>;

// Joins multiply the number of keys, so only the smallest ones are kept.
constexpr size_t kUniqueKeysMax = 8;
constexpr int64_t kShiftDayUs = int64_t{24} * 3600 * 1'000'000;
// Larger shifts are not tracked, so that sums of lags cannot overflow.
constexpr int64_t kShiftMaxUs = kShiftDayUs * 366 * 100;

bool is_timestamp_type(const columnar::Type& type) {
  return type.kind == columnar::TypeKind::kTimestamp || type.kind == columnar::TypeKind::kTimestamptz;
}

std::optional<size_t> referenced_column(const columnar::Expression& expression) {
  if (expression.depth() != 1) return std::nullopt;
  std::vector<size_t> columns;
  expression.collect_columns(columns);
  return columns.size() == 1 ? std::optional(columns.front()) : std::nullopt;
}

std::optional<int64_t> constant_shift_us(const columnar::Expression& expression) {
  const columnar::Value* const value = expression.literal();
  const auto* const interval = value == nullptr ? nullptr : std::get_if<columnar::Interval>(&value->datum);
  if (interval == nullptr || interval->months != 0) return std::nullopt;
  if (std::abs(int64_t{interval->days}) > kShiftMaxUs / kShiftDayUs) return std::nullopt;
  if (interval->microseconds > kShiftMaxUs || interval->microseconds < -kShiftMaxUs) return std::nullopt;
  return interval->days * kShiftDayUs + interval->microseconds;
}

// Sorts the keys, and removes those that contain another.
void normalize_keys(std::vector<UniqueKey>& keys) {
  for (UniqueKey& key : keys) {
    std::ranges::sort(key);
    key.erase(std::ranges::unique(key).begin(), key.end());
  }
  std::ranges::sort(keys,
                    [](const UniqueKey& a, const UniqueKey& b) { return a.size() != b.size() ? a.size() < b.size() : a < b; });
  std::vector<UniqueKey> minimal;
  for (UniqueKey& key : keys) {
    const auto is_contained = [&](const UniqueKey& smaller) { return std::ranges::includes(key, smaller); };
    if (minimal.size() < kUniqueKeysMax && std::ranges::none_of(minimal, is_contained)) minimal.push_back(std::move(key));
  }
  keys = std::move(minimal);
}

UniqueKey extended_key(UniqueKey key, size_t column) {
  key.push_back(column);
  return key;
}

// Adds the columns that `condition` restricts to one value.
void add_constant_columns(const columnar::Expression& condition, std::vector<size_t>& columns) {
  const auto operands = condition.operands();
  if (condition.function() == "and") {
    for (const ExpressionPtr& operand : operands) add_constant_columns(*operand, columns);
  } else if (condition.function() == "=" && operands.size() == 2) {
    for (const size_t side : {0, 1}) {
      const std::optional<size_t> column = referenced_column(*operands[side]);
      if (column && operands[1 - side]->literal() != nullptr) columns.push_back(*column);
    }
  }
}

std::vector<WatermarkColumn> projected_watermarks(const std::vector<ExpressionPtr>& columns, const PlanProperties& input) {
  std::vector<WatermarkColumn> projected;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (const auto known = shifted_watermark(*columns[i], input))
      projected.push_back({i, known->lag_us, known->is_window_bound, known->starts});
  }
  return projected;
}

// The keys of `input` that `columns` retain, as indexes into `columns`. The columns in `constant` need not be retained.
std::vector<UniqueKey> projected_keys(const std::vector<ExpressionPtr>& columns, const PlanProperties& input,
                                      const std::vector<size_t>& constant) {
  std::vector<std::optional<size_t>> origins;
  origins.reserve(columns.size());
  for (const ExpressionPtr& column : columns) origins.push_back(referenced_column(*column));
  std::vector<UniqueKey> keys;
  for (const UniqueKey& key : input.unique_keys) {
    UniqueKey projected;
    const auto is_retained = [&](size_t column) {
      if (std::ranges::find(constant, column) != constant.end()) return true;
      const auto found = std::ranges::find(origins, std::optional(column));
      projected.push_back(static_cast<size_t>(found - origins.begin()));
      return found != origins.end();
    };
    if (std::ranges::all_of(key, is_retained)) keys.push_back(std::move(projected));
  }
  return keys;
}

PlanProperties map_properties(const PlanNode& map, const PlanProperties& input) {
  std::vector<size_t> constant;
  if (map.condition != nullptr) add_constant_columns(*map.condition, constant);
  return {input.is_append_only, projected_keys(map.columns, input, constant), projected_watermarks(map.columns, input)};
}

PlanProperties window_properties(const PlanNode& window, PlanProperties input) {
  const size_t start = window.inputs[0]->schema->fields.size();
  const size_t end = start + 1;
  const WatermarkColumn* const time = input.watermark_column(window.time_column);
  const int64_t lag_us = time == nullptr ? 0 : window_input_lag_us(window, *time);
  if (window.window_kind == PlanNode::WindowKind::kSession) {
    // A row moves to another session when two merge, and a session can be of any length.
    return {false, std::move(input.unique_keys), {{end, lag_us, true}}};
  }
  if (window.slide_us != 0) {
    std::vector<UniqueKey> keys;
    for (const UniqueKey& key : input.unique_keys) {
      keys.push_back(extended_key(key, end));
      if (window.window_kind == PlanNode::WindowKind::kFixed) keys.push_back(extended_key(key, start));
    }
    input.unique_keys = std::move(keys);
  }
  const auto starts = std::make_shared<const WindowStarts>(shape_of(window));
  input.watermark_columns.push_back({start, lag_us + starts->longest_us(), true, starts});
  input.watermark_columns.push_back({end, lag_us, true});
  return input;
}

PlanProperties group_properties(const PlanNode& group, const PlanProperties& input) {
  PlanProperties properties;
  // DISTINCT never changes a row that it has emitted.
  properties.is_append_only = input.is_append_only && group.aggregates.empty() && !group.columns.empty();
  properties.unique_keys = projected_keys(group.columns, input, {});
  UniqueKey& all = properties.unique_keys.emplace_back(group.columns.size());
  std::iota(all.begin(), all.end(), 0);
  properties.watermark_columns = projected_watermarks(group.columns, input);
  return properties;
}

// The keys of a join's result that consist of the columns of one input, if each of its rows has at most one match.
void add_keys_of_join_side(const PlanNode& join, size_t side, const std::vector<PlanProperties>& inputs,
                           std::vector<UniqueKey>& keys) {
  if (side == 0 ? join.keeps_right : join.keeps_left) return;
  const size_t left_width = join.inputs[0]->schema->fields.size();
  std::vector<size_t> other_columns;
  std::vector<std::pair<size_t, size_t>> equal_columns;  // a column of this side, and its equal in the result
  for (const JoinKey& key : join.join_keys) {
    const std::optional<size_t> own = referenced_column(side == 0 ? *key.left : *key.right);
    const std::optional<size_t> other = referenced_column(side == 0 ? *key.right : *key.left);
    if (other) other_columns.push_back(*other);
    if (own && other && !join.keeps_left && !join.keeps_right)
      equal_columns.emplace_back(*own, *other + (side == 0 ? left_width : 0));
  }
  const bool picks_one_row = join.temporal && join.temporal->kind != TemporalMatch::Kind::kCurrent;
  // Over time, one right row of a temporal join matches several left rows.
  if (join.temporal && side == 1) return;
  if (!picks_one_row && !inputs[1 - side].is_unique(other_columns)) return;
  for (const UniqueKey& key : inputs[side].unique_keys) {
    UniqueKey own;
    UniqueKey equal;
    for (const size_t column : key) {
      own.push_back(column + (side == 0 ? 0 : left_width));
      const auto found = std::ranges::find(equal_columns, column, &std::pair<size_t, size_t>::first);
      equal.push_back(found == equal_columns.end() ? own.back() : found->second);
    }
    keys.push_back(std::move(own));
    keys.push_back(std::move(equal));
  }
}

PlanProperties join_properties(const PlanNode& join, const std::vector<PlanProperties>& inputs) {
  const size_t left_width = join.inputs[0]->schema->fields.size();
  PlanProperties properties;
  properties.is_append_only =
      !join.keeps_left && !join.keeps_right && !join.temporal && inputs[0].is_append_only && inputs[1].is_append_only;
  add_keys_of_join_side(join, 0, inputs, properties.unique_keys);
  add_keys_of_join_side(join, 1, inputs, properties.unique_keys);
  // In a full join, an unmatched row of each side may have NULL in all columns of both keys.
  if (!join.keeps_left || !join.keeps_right) {
    for (const UniqueKey& left : inputs[0].unique_keys) {
      for (const UniqueKey& right : inputs[1].unique_keys) {
        UniqueKey& both = properties.unique_keys.emplace_back(left);
        for (const size_t column : right) both.push_back(left_width + column);
      }
    }
  }
  // A change of either input only affects the rows with an equal key.
  for (const JoinKey& key : join.join_keys) {
    const std::optional<size_t> left = referenced_column(*key.left);
    const std::optional<size_t> right = referenced_column(*key.right);
    const WatermarkColumn* const a = left ? inputs[0].watermark_column(*left) : nullptr;
    const WatermarkColumn* const b = right ? inputs[1].watermark_column(*right) : nullptr;
    if (a == nullptr || b == nullptr) continue;
    const int64_t lag_us = std::max(a->lag_us, b->lag_us);
    const bool is_window_bound = a->is_window_bound && b->is_window_bound;
    const WindowStartsPtr starts = WindowStarts::common(a->starts, b->starts);
    if (!join.keeps_right) properties.watermark_columns.push_back({a->column, lag_us, is_window_bound, starts});
    if (!join.keeps_left) properties.watermark_columns.push_back({left_width + b->column, lag_us, is_window_bound, starts});
  }
  return properties;
}

PlanProperties union_properties(const std::vector<PlanProperties>& inputs) {
  PlanProperties properties{.is_append_only = std::ranges::all_of(inputs, &PlanProperties::is_append_only)};
  for (WatermarkColumn common : inputs.front().watermark_columns) {
    const auto has_column = [&](const PlanProperties& input) {
      const WatermarkColumn* const own = input.watermark_column(common.column);
      if (own == nullptr) return false;
      common.lag_us = std::max(common.lag_us, own->lag_us);
      common.is_window_bound = common.is_window_bound && own->is_window_bound;
      common.starts = WindowStarts::common(common.starts, own->starts);
      return true;
    };
    if (std::ranges::all_of(inputs, has_column)) properties.watermark_columns.push_back(common);
  }
  return properties;
}

PlanProperties unnest_properties(const PlanNode& unnest, PlanProperties input) {
  if (!unnest.has_ordinal) input.unique_keys.clear();
  for (UniqueKey& key : input.unique_keys) key.push_back(unnest.schema->fields.size() - 1);
  return input;
}

PlanProperties rank_properties(const PlanNode& rank, const PlanProperties& input) {
  PlanProperties properties{.unique_keys = input.unique_keys};
  UniqueKey partition;
  for (const ExpressionPtr& by : rank.columns) {
    const std::optional<size_t> column = referenced_column(*by);
    if (!column) continue;
    partition.push_back(*column);
    // A change only affects its own partition.
    if (const WatermarkColumn* const known = input.watermark_column(*column)) properties.watermark_columns.push_back(*known);
  }
  if (partition.size() != rank.columns.size()) return properties;
  if (rank.first && *rank.first <= 1) properties.unique_keys.push_back(partition);
  const size_t input_width = rank.inputs[0]->schema->fields.size();
  for (size_t i = 0; i < rank.ranks.size(); ++i) {
    if (rank.ranks[i].kind == RankFunction::Kind::kRowNumber)
      properties.unique_keys.push_back(extended_key(partition, input_width + i));
  }
  return properties;
}

// The method adds the lag of the input.
PlanProperties match_properties(const PlanNode& match) {
  PlanProperties properties{.is_append_only = true};
  for (size_t i = 0; i < match.schema->fields.size(); ++i) {
    if (const std::optional<int64_t> delay_us = match_delay_us(match, i)) properties.watermark_columns.push_back({i, *delay_us});
  }
  return properties;
}

PlanProperties properties_of_kind(const PlanNode& step, const std::vector<PlanProperties>& inputs) {
  switch (step.kind) {
    case PlanNode::Kind::kSource:
    case PlanNode::Kind::kView:
      if (step.leaf_properties != nullptr) return *step.leaf_properties;
      if (step.name.empty()) return {.is_append_only = true, .unique_keys = {{}}};
      return {.is_append_only = step.kind == PlanNode::Kind::kSource};
    case PlanNode::Kind::kMap: return map_properties(step, inputs[0]);
    case PlanNode::Kind::kWindow: return window_properties(step, inputs[0]);
    case PlanNode::Kind::kGroup: return group_properties(step, inputs[0]);
    case PlanNode::Kind::kJoin: return join_properties(step, inputs);
    case PlanNode::Kind::kUnion: return union_properties(inputs);
    case PlanNode::Kind::kUnnest: return unnest_properties(step, inputs[0]);
    case PlanNode::Kind::kRank: return rank_properties(step, inputs[0]);
    case PlanNode::Kind::kMatch: return match_properties(step);
    case PlanNode::Kind::kUpsert: return {.unique_keys = {step.key}};
    case PlanNode::Kind::kTimeFilter: return {.unique_keys = inputs[0].unique_keys};
  }
  WEIR_UNREACHABLE(static_cast<int>(step.kind));
}

}  // namespace

bool PlanProperties::is_unique(const std::vector<size_t>& columns) const {
  const auto is_included = [&](size_t column) { return std::ranges::find(columns, column) != columns.end(); };
  return std::ranges::any_of(unique_keys, [&](const UniqueKey& key) { return std::ranges::all_of(key, is_included); });
}

const WatermarkColumn* PlanProperties::watermark_column(size_t column) const {
  const auto found = std::ranges::find(watermark_columns, column, &WatermarkColumn::column);
  return found == watermark_columns.end() ? nullptr : &*found;
}

PlanProperties properties_of(const PlanNode& plan) {
  std::vector<PlanProperties> inputs;
  inputs.reserve(plan.inputs.size());
  for (const PlanPtr& input : plan.inputs) inputs.push_back(properties_of(*input));
  PlanProperties properties = properties_of_kind(plan, inputs);
  if (plan.ttl_time != nullptr) {  // rows are retracted when they expire, which may be long after their window
    properties.is_append_only = false;
    properties.watermark_columns.clear();
  }
  if (plan.method != nullptr) plan.method->refine(plan, inputs, properties);
  normalize_keys(properties.unique_keys);
  return properties;
}

std::optional<ShiftedColumn> as_shifted_column(const columnar::Expression& expression) {
  if (!is_timestamp_type(expression.type())) return std::nullopt;
  if (const std::optional<size_t> column = referenced_column(expression)) return ShiftedColumn{*column, 0};
  const auto operands = expression.operands();
  const std::string_view function = expression.function();
  // In UTC, timestamp and timestamptz have the same values.
  if (function == "::" && operands.size() == 1) return as_shifted_column(*operands[0]);
  if ((function != "+" && function != "-") || operands.size() != 2) return std::nullopt;
  const size_t time = function == "+" && operands[0]->literal() != nullptr ? 1 : 0;
  std::optional<ShiftedColumn> shifted = as_shifted_column(*operands[time]);
  const std::optional<int64_t> shift_us = constant_shift_us(*operands[1 - time]);
  if (!shifted || !shift_us) return std::nullopt;
  shifted->shift_us += function == "+" ? *shift_us : -*shift_us;
  return std::abs(shifted->shift_us) <= kShiftMaxUs ? shifted : std::nullopt;
}

}  // namespace weir::streams
