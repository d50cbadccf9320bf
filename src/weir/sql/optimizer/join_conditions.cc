#include "weir/sql/optimizer/join_conditions.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "weir/columnar/expression/volatile.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {

JoinSides::JoinSides(const PlanNode& left, const PlanNode& right)
    : left_width_(left.schema->fields.size()), to_right_(left_width_) {
  std::ranges::move(columns_of(*right.schema), std::back_inserter(to_right_));
}

bool JoinSides::reads_only_left(const columnar::Expression& expression) const {
  return !is_volatile(expression) &&
         std::ranges::all_of(columns_read(expression), [&](size_t column) { return column < left_width_; });
}

bool JoinSides::reads_only_right(const columnar::Expression& expression) const {
  return !is_volatile(expression) &&
         std::ranges::all_of(columns_read(expression), [&](size_t column) { return column >= left_width_; });
}

std::optional<JoinSides::Comparison> JoinSides::as_comparison(const columnar::Expression& condition) const {
  const auto operands = condition.operands();
  if (operands.size() != 2 || columns_read(*operands[0]).empty() || columns_read(*operands[1]).empty()) return std::nullopt;
  const size_t left = reads_only_left(*operands[0]) ? 0 : 1;
  if (!reads_only_left(*operands[left]) || !reads_only_right(*operands[1 - left])) return std::nullopt;
  return Comparison{{.left = operands[left], .right = over_right(*operands[1 - left])}, left == 1};
}

std::optional<streams::JoinKey> JoinSides::as_key(const columnar::Expression& condition) const {
  std::optional<Comparison> comparison = condition.function() == "=" ? as_comparison(condition) : std::nullopt;
  if (!comparison) return std::nullopt;
  return std::move(comparison->sides);
}

JoinConditions classify_join_conditions(const std::vector<ExpressionPtr>& conditions, const JoinSides& sides) {
  JoinConditions parts;
  for (const ExpressionPtr& condition : conditions) {
    if (is_true_literal(*condition)) continue;
    if (std::optional<streams::JoinKey> key = sides.as_key(*condition))
      parts.keys.push_back(std::move(*key));
    else if (sides.reads_only_left(*condition))
      parts.left.push_back(condition);
    else if (sides.reads_only_right(*condition))
      parts.right.push_back(sides.over_right(*condition));
    else
      parts.residual.push_back(condition);
  }
  return parts;
}

streams::JoinKey key_for_condition(const ExpressionPtr& condition, bool is_left) {
  const ExpressionPtr always = columnar::make_literal({{columnar::TypeKind::kBoolean}, true});
  const ExpressionPtr true_or_null = must_succeed(columnar::make_case({{condition, always}}, nullptr));
  return {.left = is_left ? true_or_null : always, .right = is_left ? always : true_or_null};
}

PlanPtr joined_on(const PlanPtr& left, const PlanPtr& right, JoinConditions conditions, bool keeps_left, bool keeps_right,
                  std::optional<streams::TemporalMatch> temporal) {
  if (keeps_left && !conditions.left.empty()) conditions.keys.push_back(key_for_condition(all_of(conditions.left), true));
  if (keeps_right && !conditions.right.empty()) conditions.keys.push_back(key_for_condition(all_of(conditions.right), false));
  auto join = std::make_shared<PlanNode>(*joined(keeps_left ? left : filtered(left, conditions.left),
                                                 keeps_right ? right : filtered(right, conditions.right),
                                                 std::move(conditions.keys), keeps_left, keeps_right));
  join->temporal = std::move(temporal);
  if (!keeps_left && !keeps_right) return filtered(join, conditions.residual);
  if (!conditions.residual.empty()) join->condition = all_of(std::move(conditions.residual));
  return join;
}

}  // namespace weir::sql
