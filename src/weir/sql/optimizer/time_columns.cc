#include "weir/sql/optimizer/time_columns.h"

#include <algorithm>
#include <utility>

#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

using streams::KeyRole;

bool reads_window_bound(const columnar::ExpressionPtr& expression, const std::vector<KeyRole>& roles) {
  return expression != nullptr &&
         std::ranges::any_of(columns_read(*expression), [&](size_t column) { return roles[column] != KeyRole::kOther; });
}

// Turns the roles of a step's input columns into those of its `columns`. Returns false if it computes with a bound.
bool project_key_roles(const streams::PlanNode& step, std::vector<KeyRole>& roles) {
  if (reads_window_bound(step.condition, roles)) return false;
  for (const columnar::Aggregate& aggregate : step.aggregates) {
    if (reads_window_bound(aggregate.argument, roles) || reads_window_bound(aggregate.filter, roles)) return false;
  }
  std::vector<KeyRole> projected;
  for (const columnar::ExpressionPtr& expression : step.columns) {
    const std::optional<size_t> column = as_column(*expression);
    if (!column && reads_window_bound(expression, roles)) return false;
    projected.push_back(column ? roles[*column] : KeyRole::kOther);
  }
  roles = std::move(projected);
  return true;
}

}  // namespace

const streams::WatermarkColumn* closing_column(const streams::PlanProperties& properties) {
  const auto order = [](const streams::WatermarkColumn& column) { return std::pair(!column.is_window_bound, column.lag_us); };
  const auto first = std::ranges::min_element(properties.watermark_columns, {}, order);
  return first == properties.watermark_columns.end() ? nullptr : &*first;
}

const streams::WatermarkColumn* closing_window_bound(const streams::PlanProperties& properties) {
  const streams::WatermarkColumn* const column = closing_column(properties);
  return column != nullptr && column->is_window_bound ? column : nullptr;
}

std::optional<GroupWindow> window_of_group(const streams::PlanNode& group) {
  std::vector<const streams::PlanNode*> steps{&group};
  while (steps.back()->inputs[0]->kind == streams::PlanNode::Kind::kMap) steps.push_back(steps.back()->inputs[0].get());
  GroupWindow found{.window = steps.back()->inputs[0]};
  if (found.window->kind != streams::PlanNode::Kind::kWindow) return std::nullopt;
  found.roles.assign(found.window->inputs[0]->schema->fields.size(), KeyRole::kOther);
  found.roles.insert(found.roles.end(), {KeyRole::kWindowStart, KeyRole::kWindowEnd});
  for (; !steps.empty(); steps.pop_back()) {
    if (!project_key_roles(*steps.back(), found.roles)) return std::nullopt;
  }
  if (std::ranges::all_of(found.roles, [](KeyRole role) { return role == KeyRole::kOther; })) return std::nullopt;
  return found;
}

}  // namespace weir::sql
