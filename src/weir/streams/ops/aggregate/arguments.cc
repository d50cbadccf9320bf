#include "weir/streams/ops/aggregate/arguments.h"

#include <algorithm>
#include "weir/columnar/value_limit.h"

namespace weir::streams {

using columnar::Aggregate;
using columnar::Batch;
using columnar::ExpressionPtr;

namespace {

bool is_same(const ExpressionPtr& a, const ExpressionPtr& b) {
  if (a == nullptr || b == nullptr) return a == b;
  return a == b || (a->type() == b->type() && a->text() == b->text());
}

}  // namespace

size_t Arguments::add(const Aggregate& aggregate) {
  size_t filter = 0;
  while (filter < filters_.size() && !is_same(filters_[filter].condition, aggregate.filter)) ++filter;
  if (filter == filters_.size()) filters_.push_back({.condition = aggregate.filter, .selection = {}, .rows = {}});
  const auto found = std::ranges::find_if(arguments_, [&](const Argument& argument) {
    return argument.filter == filter && is_same(argument.expression, aggregate.argument);
  });
  if (found != arguments_.end()) return static_cast<size_t>(found - arguments_.begin());
  arguments_.push_back({.filter = filter, .expression = aggregate.argument, .selection = {}, .evaluated = {}});
  return arguments_.size() - 1;
}

template <typename Predicate>
GroupedRows Arguments::Rows::select(const GroupedRows& from, Predicate predicate) {
  // Branch-free, because the condition is often unpredictable.
  const size_t count = from.rows.size();
  rows.resize(count);
  weights.resize(count);
  groups.resize(count);
  size_t kept = 0;
  for (size_t i = 0; i < count; ++i) {
    rows[kept] = from.rows[i];
    weights[kept] = from.weights[i];
    groups[kept] = from.groups[i];
    kept += predicate(from.rows[i]) ? 1 : 0;
  }
  return {std::span(rows).first(kept), std::span(weights).first(kept), std::span(groups).first(kept)};
}

void Arguments::evaluate(const Batch& batch, const GroupedRows& rows, RowErrors& errors) {
  const auto selection = [&](const GroupedRows& of) -> columnar::Selection {
    if (of.rows.size() == batch.rows) return nullptr;
    selected_.assign(of.rows.begin(), of.rows.end());
    return &selected_;
  };
  for (Filter& filter : filters_) {
    filter.rows = rows;
    if (filter.condition == nullptr) continue;
    const ColumnPtr passes = filter.condition->evaluate(batch, selection(rows), errors);
    filter.rows = filter.selection.select(rows, [&](uint32_t row) { return passes->get<bool>(row); });  // false where it is NULL
  }
  columnar::HeldValues held;
  for (Argument& argument : arguments_) {
    argument.evaluated = {.values = nullptr, .rows = filters_[argument.filter].rows};
    GroupedRows& wanted = argument.evaluated.rows;
    if (argument.expression == nullptr || wanted.rows.empty()) continue;
    argument.evaluated.values = held.hold(argument.expression->evaluate(batch, selection(wanted), errors));
    const columnar::Column& values = *argument.evaluated.values;
    if (!values.valid.empty()) wanted = argument.selection.select(wanted, [&](uint32_t row) { return !values.is_null(row); });
  }
}

}  // namespace weir::streams
