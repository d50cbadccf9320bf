// The reference implementation that tests compare views with: computes the result of a plan from all of its input in the simplest
// way. It shares only the evaluation of expressions with the operators.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/columnar/array.h"
#include "weir/columnar/row.h"
#include "weir/streams/plan_fixture_test.h"

namespace weir::streams::fixture {

using columnar::AggregateKind;
using columnar::Batch;
using columnar::Numeric;
using columnar::Value;

using Values = std::vector<Value>;

// One occurrence of an input row.
struct PresentRow {
  Values values;
  TimestampUs closed = kNoTime;  // when the row arrived, windows that end at or before this time were closed
};
struct Recomputed {
  std::vector<PresentRow> rows;
  size_t faults = 0;  // rows and groups that cannot be computed
  size_t late = 0;
};

// A canonical text of the value: two values are equal exactly if their texts are.
inline std::string identity(const Value& value) {
  if (const auto* number = std::get_if<Numeric>(&value.datum)) return "n" + text_of(columnar::trim_scale(*number));
  if (const auto* number = std::get_if<double>(&value.datum); number != nullptr && *number == 0) return "0";
  return value.is_null() ? "NULL" : "'" + text_of(value) + "'";
}
inline std::string identity(const Values& row) {
  std::string text;
  for (const Value& value : row) text += identity(value) + " ";
  return text;
}

// The value for each row; nullopt where evaluation fails.
inline std::vector<std::optional<Value>> evaluate(const ExpressionPtr& expression, const SchemaPtr& schema,
                                                  const std::vector<PresentRow>& rows) {
  std::vector<std::optional<Value>> values;
  while (values.size() < rows.size()) {
    const size_t first = values.size();
    columnar::BatchBuilder builder(schema);
    for (size_t row = first; row < rows.size() && !builder.is_full(); ++row) {
      for (size_t i = 0; i < rows[row].values.size(); ++i) builder.column(i).add_value(rows[row].values[i]);
      builder.end_row();
    }
    const Batch batch = builder.finish();
    columnar::RowErrors errors;
    const columnar::ColumnPtr column = expression->evaluate(batch, nullptr, errors);
    for (uint32_t row = 0; row < batch.rows; ++row) values.emplace_back(column->value(row));
    for (const columnar::RowError& error : errors) values[first + error.row].reset();
  }
  return values;
}
inline bool is_true(const std::optional<Value>& value) {
  const auto* truth = value ? std::get_if<bool>(&value->datum) : nullptr;
  return truth != nullptr && *truth;
}

// Orders as PostgreSQL does, with NULL last.
inline bool is_less(const Value& a, const Value& b) {
  if (a.is_null() || b.is_null()) return !a.is_null() && b.is_null();
  if (const auto* truth = std::get_if<bool>(&a.datum)) return *truth < std::get<bool>(b.datum);
  if (const auto* number = std::get_if<Numeric>(&a.datum)) return compare(*number, std::get<Numeric>(b.datum)) < 0;
  if (const auto* number = std::get_if<int64_t>(&a.datum)) return *number < std::get<int64_t>(b.datum);
  if (const auto* number = std::get_if<double>(&a.datum)) return *number < std::get<double>(b.datum);
  return std::get<std::string>(a.datum) < std::get<std::string>(b.datum);
}

// The sum or average of values that are not NULL.
inline std::optional<Value> sum_of(const Aggregate& aggregate, const std::vector<Value>& values) {
  const auto count = static_cast<int64_t>(values.size());
  const bool is_average = aggregate.kind == AggregateKind::kAverage;
  if (aggregate.type.kind == TypeKind::kFloat8) {
    long double exact = 0;  // exact for the few values here
    for (const Value& value : values) exact += std::get<double>(value.datum);
    const auto sum = static_cast<double>(exact);
    return Value{aggregate.type, is_average ? sum / static_cast<double>(count) : sum};
  }
  columnar::NumericResult sum = Numeric::of(0);
  for (const Value& value : values) {
    const auto* whole = std::get_if<int64_t>(&value.datum);
    if (sum) sum = add(*sum, whole != nullptr ? Numeric::of(*whole) : std::get<Numeric>(value.datum));
  }
  if (sum && is_average) sum = divide(*sum, Numeric::of(count));
  if (!sum) return std::nullopt;
  if (aggregate.type.kind == TypeKind::kNumeric) return Value{aggregate.type, *sum};
  const auto whole = static_cast<int64_t>(sum->units());
  return whole == sum->units() ? std::optional(Value{aggregate.type, whole}) : std::nullopt;
}

// Returns nullopt if the aggregate cannot be computed.
inline std::optional<Value> aggregate_of(const Aggregate& aggregate, const SchemaPtr& schema, std::vector<PresentRow> rows) {
  if (aggregate.filter) {
    const auto passes = evaluate(aggregate.filter, schema, rows);
    if (std::ranges::any_of(passes, [](const auto& pass) { return !pass; })) return std::nullopt;
    std::vector<PresentRow> kept;
    for (size_t i = 0; i < rows.size(); ++i) {
      if (is_true(passes[i])) kept.push_back(rows[i]);
    }
    rows = std::move(kept);
  }
  if (aggregate.kind == AggregateKind::kCountRows) return Value{aggregate.type, static_cast<int64_t>(rows.size())};
  std::vector<Value> values;
  std::vector<std::string> seen;
  for (const auto& value : evaluate(aggregate.argument, schema, rows)) {
    if (!value) return std::nullopt;
    if (value->is_null()) continue;
    if (aggregate.is_distinct && std::ranges::find(seen, identity(*value)) != seen.end()) continue;
    seen.push_back(identity(*value));
    values.push_back(*value);
  }
  if (aggregate.kind == AggregateKind::kCount) return Value{aggregate.type, static_cast<int64_t>(values.size())};
  if (values.empty()) return Value{aggregate.type, {}};
  switch (aggregate.kind) {
    case AggregateKind::kMin: return *std::ranges::min_element(values, is_less);
    case AggregateKind::kMax: return *std::ranges::max_element(values, is_less);
    case AggregateKind::kBoolAnd: return Value{aggregate.type, std::ranges::all_of(values, is_true)};
    case AggregateKind::kBoolOr: return Value{aggregate.type, std::ranges::any_of(values, is_true)};
    default: return sum_of(aggregate, values);
  }
}

// The values of all `columns` for each of `rows`; nullopt for a row where one of them fails.
inline std::vector<std::optional<Values>> evaluate_all(const std::vector<ExpressionPtr>& columns, const SchemaPtr& schema,
                                                       const std::vector<PresentRow>& rows) {
  std::vector<std::optional<Values>> result(rows.size(), Values());
  for (const ExpressionPtr& column : columns) {
    const auto values = evaluate(column, schema, rows);
    for (size_t i = 0; i < rows.size(); ++i) {
      if (!values[i]) result[i].reset();
      if (result[i]) result[i]->push_back(*values[i]);
    }
  }
  return result;
}

inline Recomputed map_of(const PlanNode& plan, Recomputed input) {
  const SchemaPtr& schema = plan.inputs[0]->schema;
  Recomputed result{.rows = {}, .faults = input.faults, .late = input.late};
  if (plan.condition) {
    const auto passes = evaluate(plan.condition, schema, input.rows);
    for (const auto& pass : passes) result.faults += pass ? 0 : 1;
    size_t row = 0;
    std::erase_if(input.rows, [&](const PresentRow&) { return !is_true(passes[row++]); });
  }
  const auto columns = evaluate_all(plan.columns, schema, input.rows);
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i]) {
      result.rows.push_back({*columns[i], input.rows[i].closed});
    } else {
      ++result.faults;
    }
  }
  return result;
}

inline Recomputed window_of(const PlanNode& plan, Recomputed input) {
  Recomputed result{.rows = {}, .faults = input.faults, .late = input.late};
  const int64_t slide_us = plan.slide_us > 0 ? plan.slide_us : plan.window_us;
  for (const PresentRow& row : input.rows) {
    const Value time = row.values[plan.time_column];
    if (time.is_null()) continue;
    int64_t start = std::get<int64_t>(time.datum) / slide_us * slide_us;
    if (start > std::get<int64_t>(time.datum)) start -= slide_us;
    for (; start + plan.window_us > std::get<int64_t>(time.datum); start -= slide_us) {
      if (row.closed != kNoTime && start + plan.window_us <= row.closed) {
        ++result.late;
        continue;
      }
      PresentRow within = row;
      within.values.push_back({time.type, start});
      within.values.push_back({time.type, start + plan.window_us});
      result.rows.push_back(std::move(within));
    }
  }
  return result;
}

inline Recomputed group_of(const PlanNode& plan, const Recomputed& input) {
  const SchemaPtr& schema = plan.inputs[0]->schema;
  Recomputed result{.rows = {}, .faults = input.faults, .late = input.late};
  std::map<std::string, std::pair<Values, std::vector<PresentRow>>> groups;
  if (plan.columns.empty()) groups[""];
  const auto keys = evaluate_all(plan.columns, schema, input.rows);
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!keys[i]) {
      ++result.faults;
      continue;
    }
    auto& group = groups[identity(*keys[i])];
    group.first = *keys[i];
    group.second.push_back(input.rows[i]);
  }
  for (auto& [_, group] : groups) {
    PresentRow row{.values = std::move(group.first)};
    bool is_computed = true;
    for (const Aggregate& aggregate : plan.aggregates) {
      const auto value = aggregate_of(aggregate, schema, group.second);
      is_computed = is_computed && value.has_value();
      row.values.push_back(value.value_or(Value{}));
    }
    if (is_computed) {
      result.rows.push_back(std::move(row));
    } else {
      ++result.faults;
    }
  }
  return result;
}

// A nested-loop join. Rows whose keys cannot be computed are skipped.
inline Recomputed join_of(const PlanNode& plan, const Recomputed& left, const Recomputed& right) {
  Recomputed result{.rows = {}, .faults = left.faults + right.faults, .late = left.late + right.late};
  const auto keys_of = [&](const Recomputed& side, bool is_left) {
    std::vector<ExpressionPtr> columns;
    for (const JoinKey& key : plan.join_keys) columns.push_back(is_left ? key.left : key.right);
    return evaluate_all(columns, plan.inputs[is_left ? 0 : 1]->schema, side.rows);
  };
  const auto left_keys = keys_of(left, true);
  const auto right_keys = keys_of(right, false);
  const auto are_partners = [&](const Values& a, const Values& b) {
    for (size_t i = 0; i < a.size(); ++i) {
      if (identity(a[i]) != identity(b[i]) || (a[i].is_null() && !plan.join_keys[i].nulls_equal)) return false;
    }
    return true;
  };
  const auto add = [&](const PresentRow* a, const PresentRow* b) {
    PresentRow row;
    for (const auto& [side, input] : {std::pair(a, plan.inputs[0]), std::pair(b, plan.inputs[1])}) {
      for (size_t i = 0; i < input->schema->fields.size(); ++i)
        row.values.push_back(side != nullptr ? side->values[i] : Value{input->schema->fields[i].type, {}});
    }
    result.rows.push_back(std::move(row));
  };
  std::vector<bool> is_taken(right.rows.size());
  for (size_t i = 0; i < left.rows.size(); ++i) {
    if (!left_keys[i]) {
      ++result.faults;
      continue;
    }
    bool has_partner = false;
    for (size_t j = 0; j < right.rows.size(); ++j) {
      if (!right_keys[j] || !are_partners(*left_keys[i], *right_keys[j])) continue;
      add(&left.rows[i], &right.rows[j]);
      has_partner = is_taken[j] = true;
    }
    if (!has_partner && plan.keeps_left) add(&left.rows[i], nullptr);
  }
  for (size_t j = 0; j < right.rows.size(); ++j) {
    if (!right_keys[j])
      ++result.faults;
    else if (!is_taken[j] && plan.keeps_right)
      add(nullptr, &right.rows[j]);
  }
  return result;
}

inline Recomputed union_of(std::vector<Recomputed> inputs) {
  Recomputed result;
  for (Recomputed& input : inputs) {
    std::ranges::move(input.rows, std::back_inserter(result.rows));
    result.faults += input.faults;
    result.late += input.late;
  }
  return result;
}

// Supports a single array.
inline Recomputed expansion_of(const PlanNode& plan, const Recomputed& input) {
  Recomputed result{.rows = {}, .faults = input.faults, .late = input.late};
  const auto arrays = evaluate_all(plan.columns, plan.inputs[0]->schema, input.rows);
  for (size_t i = 0; i < arrays.size(); ++i) {
    if (!arrays[i]) {
      ++result.faults;
      continue;
    }
    const Value& array = arrays[i]->front();
    const auto elements = columnar::elements_of(array.is_null() ? "" : std::get<std::string>(array.datum), array.type.element);
    for (uint32_t element = 0; element < elements->rows; ++element) {
      result.rows.push_back(input.rows[i]);
      result.rows.back().values.push_back(elements->value(element));
    }
    if (elements->rows > 0 || !plan.keeps_left) continue;
    result.rows.push_back(input.rows[i]);
    result.rows.back().values.push_back({columnar::element_of(array.type), {}});
  }
  return result;
}

// Supports row_number and a running count. The order must be total.
inline Recomputed ranks_of(const PlanNode& plan, const Recomputed& input) {
  const SchemaPtr& schema = plan.inputs[0]->schema;
  Recomputed result{.rows = {}, .faults = input.faults, .late = input.late};
  std::vector<ExpressionPtr> order;
  for (const columnar::SortKey& key : plan.order) order.push_back(key.value);
  const auto partitions = evaluate_all(plan.columns, schema, input.rows);
  const auto places = evaluate_all(order, schema, input.rows);
  std::map<std::string, std::vector<size_t>> found;
  for (size_t i = 0; i < input.rows.size(); ++i) {
    if (partitions[i] && places[i])
      found[identity(*partitions[i])].push_back(i);
    else
      ++result.faults;
  }
  for (auto& [_, rows] : found) {
    std::ranges::sort(rows, [&](size_t a, size_t b) {
      for (size_t i = 0; i < order.size(); ++i) {
        const Value& first = (*places[plan.order[i].order.is_descending ? b : a])[i];
        const Value& second = (*places[plan.order[i].order.is_descending ? a : b])[i];
        if (is_less(first, second)) return true;
        if (is_less(second, first)) return false;
      }
      return a < b;
    });
    int64_t sum = 0;
    for (size_t place = 0; place < rows.size(); ++place) {
      PresentRow row = input.rows[rows[place]];
      for (const RankFunction& rank : plan.ranks) {
        if (rank.kind == RankFunction::Kind::kRowNumber) {
          row.values.push_back({rank.type, static_cast<int64_t>(place) + 1});
          continue;
        }
        sum += row.values[*rank.argument].is_null() ? 0 : 1;
        row.values.push_back({rank.type, sum});
      }
      const bool is_wanted = place >= plan.skipped && (!plan.first || place < plan.skipped + *plan.first);
      if (is_wanted) result.rows.push_back(std::move(row));
    }
  }
  return result;
}

// `input`: the rows of the plan's only source or view.
inline Recomputed recompute(const PlanNode& plan, const std::vector<PresentRow>& input) {
  switch (plan.kind) {
    case PlanNode::Kind::kSource:
    case PlanNode::Kind::kView: return {input};
    case PlanNode::Kind::kMap: return map_of(plan, recompute(*plan.inputs[0], input));
    case PlanNode::Kind::kWindow: return window_of(plan, recompute(*plan.inputs[0], input));
    case PlanNode::Kind::kGroup: return group_of(plan, recompute(*plan.inputs[0], input));
    case PlanNode::Kind::kJoin: return join_of(plan, recompute(*plan.inputs[0], input), recompute(*plan.inputs[1], input));
    case PlanNode::Kind::kUnion: return union_of({recompute(*plan.inputs[0], input), recompute(*plan.inputs[1], input)});
    case PlanNode::Kind::kUnnest: return expansion_of(plan, recompute(*plan.inputs[0], input));
    case PlanNode::Kind::kRank: return ranks_of(plan, recompute(*plan.inputs[0], input));
    case PlanNode::Kind::kMatch:
    case PlanNode::Kind::kTimeFilter:
    case PlanNode::Kind::kUpsert: break;  // not in random plans; see ops/upsert_test.cc
  }
  return {};
}

}  // namespace weir::streams::fixture
