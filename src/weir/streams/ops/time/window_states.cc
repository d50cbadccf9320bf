#include "weir/streams/ops/time/window_states.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/streams/ops/map.h"

namespace weir::streams {

std::string WindowedGroup::stored_text() const {
  std::string text = "keys ";
  for (const KeyRole role : roles) text += role == KeyRole::kOther ? 'k' : role == KeyRole::kWindowStart ? 's' : 'e';
  return fmt::format("{} append-only {:d} on close {:d} {}", text, is_append_only, emits_on_close,
                     closing ? closing->stored_text() : "open");
}

MethodLayout WindowedGroup::layout(std::string_view method, std::string_view watermark_table) const {
  return {.text = fmt::format("{} {:d} {:d}", method, is_append_only, emits_on_close),
          .limits_us = limits_of(closing),
          .watermark_table = watermark_table};
}

WindowStates::WindowStates(const PlanNode& plan, const WindowedGroup& group, const std::string& name)
    : schema_(plan.schema), roles_(group.roles) {
  WEIR_ASSERT(plan.kind == PlanNode::Kind::kGroup && roles_.size() == plan.columns.size(), roles_.size());
  ExpressionPtr position = plan.ttl_time;
  columnar::Schema others;
  for (size_t i = 0; i < roles_.size(); ++i) {
    if (roles_[i] == KeyRole::kOther) {
      keys_.push_back(plan.columns[i]);
      others.fields.push_back(schema_->fields[i]);
    } else {
      position = plan.columns[i];
    }
  }
  WEIR_ASSERT(position != nullptr);
  keys_.push_back(std::move(position));
  other_schema_ = std::make_shared<const columnar::Schema>(std::move(others));
  for (const columnar::Aggregate& aggregate : plan.aggregates) {
    Result& result = results_.emplace_back();
    const bool is_known = aggregate.kind == columnar::AggregateKind::kCountRows && aggregate.filter == nullptr;
    result.accumulator = make_mergeable(aggregate, {.offset = is_known ? 0 : size_,
                                                    .is_append_only = group.is_append_only,
                                                    .table = name + ".values" + std::to_string(results_.size())});
    if (is_known) continue;
    result.argument = arguments_.add(aggregate);
    size_ += result.accumulator->size();
  }
}

std::vector<Table*> WindowStates::tables() const {
  std::vector<Table*> all;
  for (const Result& result : results_) {
    for (Table* table : result.accumulator->tables()) all.push_back(table);
  }
  return all;
}

GroupLayout WindowStates::layout(Table& states) const {
  GroupLayout layout{.states = &states, .header_size = 2 * sizeof(int64_t), .state_size = size_};
  for (const Result& result : results_)
    layout.aggregates.push_back({result.accumulator->offset(), result.accumulator->size(), result.accumulator->tables()});
  return layout;
}

WindowStates::Keys WindowStates::keys_of(const Batch& delta, std::vector<uint32_t>& rows, Output& out) const {
  Keys keys{.others = {.schema = other_schema_, .columns = evaluate_columns(keys_, delta, rows, out), .rows = delta.rows}};
  keys.position = std::move(keys.others.columns.back());
  keys.others.columns.pop_back();
  return keys;
}

Batch WindowStates::read_others(std::span<const std::string_view> encoded) const {
  columnar::BatchBuilder builder(other_schema_);
  for (const std::string_view row : encoded) read_stored_row(row, builder);
  return builder.finish();
}

void WindowStates::add(const Batch& delta, std::span<const uint32_t> rows, std::span<const uint32_t> groups,
                       const GroupStates& states, Output& out) {
  weights_.resize(rows.size());
  for (size_t i = 0; i < rows.size(); ++i) {
    weights_[i] = delta.weight(rows[i]);
    if (!add_to_count(states.rows[groups[i]], weights_[i]))
      out.failed_rows.push_back({"a group has more than 2^63 rows", 1, SqlState::kNumericValueOutOfRange});
  }
  RowErrors errors;
  arguments_.evaluate(delta, {rows, weights_, groups}, errors);
  for (const Result& result : results_) {
    if (!result.argument) continue;
    const Arguments::Evaluated& argument = arguments_[*result.argument];
    if (!argument.rows.rows.empty()) result.accumulator->add(argument.values, argument.rows, states);
  }
  for (columnar::RowError& error : errors) {
    const auto i = static_cast<size_t>(std::ranges::lower_bound(rows, error.row) - rows.begin());
    add_to_count(states.rows[groups[i]] + sizeof(int64_t), weights_[i]);
    out.failed_rows.push_back({std::move(error.reason), weights_[i], error.state, error.row});
  }
}

void WindowStates::merge(std::string_view from_key, const char* from, std::string_view into_key, char* into) {
  add_to_count(into, rows_of(from));
  add_to_count(into + sizeof(int64_t), failures_of(from));
  for (const Result& result : results_) {
    if (result.argument) result.accumulator->merge(from_key, from, into_key, into);
  }
}

void WindowStates::erase(std::string_view key, char* state) {
  for (const Result& result : results_) result.accumulator->erase(key, state);
}

GroupResults WindowStates::results(const GroupStates& states, const Batch& others, std::span<const Bounds> bounds,
                                   int64_t fault_weight, Output& out) const {
  const uint32_t count = others.rows;
  WEIR_ASSERT(count <= columnar::kBatchRowsMax && states.rows.size() == count && bounds.size() == count, count, bounds.size());
  GroupResults results{{.schema = schema_, .rows = count}, std::vector<char>(count)};
  for (uint32_t i = 0; i < count; ++i)
    results.is_shown[i] = rows_of(states.rows[i]) > 0 && failures_of(states.rows[i]) == 0 ? 1 : 0;
  RowErrors errors;
  for (size_t i = 0, other = 0; i < schema_->fields.size(); ++i) {
    if (i < roles_.size() && roles_[i] == KeyRole::kOther) {
      results.rows.columns.push_back(others.columns[other++]);
      continue;
    }
    ColumnBuilder column(schema_->fields[i].type);
    column.reserve(count);
    if (i < roles_.size()) {
      for (const Bounds& window : bounds) column.add(roles_[i] == KeyRole::kWindowStart ? window.start : window.end);
    } else {
      results_[i - roles_.size()].accumulator->finish(states, column, errors);
    }
    results.rows.columns.push_back(column.finish());
  }
  for (columnar::RowError& error : errors) {
    results.is_shown[error.row] = 0;
    out.failed_rows.push_back({std::move(error.reason), fault_weight, error.state});
  }
  return results;
}

}  // namespace weir::streams
