#include "weir/sql/optimizer/decorrelate.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "weir/sql/optimizer/rewrites.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

bool is_domain_leaf(const PlanNode& step, const std::string& domain) { return step.inputs.empty() && step.name == domain; }

bool can_step_fail(const PlanNode& step) {
  const auto can_fail = [](const ExpressionPtr& expression) { return expression != nullptr && expression->can_fail(); };
  const auto in_aggregate = [&](const columnar::Aggregate& one) { return can_fail(one.argument) || can_fail(one.filter); };
  const auto in_key = [&](const streams::JoinKey& key) { return can_fail(key.left) || can_fail(key.right); };
  return can_fail(step.condition) || can_fail(step.valid_from) || can_fail(step.valid_until) ||
         std::ranges::any_of(step.columns, can_fail) || std::ranges::any_of(step.aggregates, in_aggregate) ||
         std::ranges::any_of(step.join_keys, in_key) || std::ranges::any_of(step.order, can_fail, &columnar::SortKey::value);
}

// A plan with the columns of `join`, whose right input is the domain, that reads only its left input. Null if there is none.
PlanPtr with_domain_from_keys(const PlanNode& join) {
  const columnar::Schema& domain = *join.inputs[1]->schema;
  std::vector<ExpressionPtr> values(domain.fields.size());
  std::vector<const streams::JoinKey*> others;
  std::vector<ExpressionPtr> conditions;
  for (const streams::JoinKey& key : join.join_keys) {
    if (key.nulls_equal) return nullptr;
    const std::optional<size_t> column = as_column(*key.right);
    const columnar::Type& type = key.left->type();
    const bool is_same_value = type == key.right->type() && has_canonical_form(type.kind) && has_canonical_form(type.element);
    if (column && values[*column] == nullptr && is_same_value) {
      values[*column] = key.left;
      conditions.push_back(checked_call("is not null", {key.left}));
    } else {
      others.push_back(&key);
    }
  }
  if (std::ranges::find(values, nullptr) != values.end()) return nullptr;
  for (const streams::JoinKey* const key : others) {
    if (key->right->can_fail()) return nullptr;
    conditions.push_back(checked_call("=", {key->left, key->right->substitute(values)}));
  }
  if (conditions.size() > kConditionsMax) return nullptr;
  const PlanPtr rows = filtered(join.inputs[0], conditions);
  // The domain may be all that connects two relations.
  if (has_cross_join(*with_join_order(rows, true))) return nullptr;
  return extended(rows, values, names_of_fields(domain));
}

PlanPtr without_domain(const PlanPtr& plan, const std::string& domain) {
  if (plan->inputs.empty()) return plan;
  if (is_plain_inner_join(*plan) && is_domain_leaf(*plan->inputs[1], domain)) {
    const PlanPtr replaced = with_domain_from_keys(*plan);
    return replaced != nullptr ? replaced : plan;
  }
  if (can_step_fail(*plan)) return plan;
  auto node = std::make_shared<PlanNode>(*plan);
  for (PlanPtr& input : node->inputs) input = without_domain(input, domain);
  return node;
}

PlanPtr with_domain(const PlanPtr& plan, const std::string& domain, const PlanPtr& values) {
  if (plan->inputs.empty()) return is_domain_leaf(*plan, domain) ? values : plan;
  auto node = std::make_shared<PlanNode>(*plan);
  for (PlanPtr& input : node->inputs) input = with_domain(input, domain, values);
  return node;
}

}  // namespace

DecorrelatedPlan decorrelated(const PlanPtr& plan, const PlanNode& domain, const PlanPtr& outer_rows,
                              const std::vector<ExpressionPtr>& values, bool may_remove) {
  PlanPtr reduced = may_remove ? without_domain(plan, domain.name) : plan;
  const auto is_domain = [&](const PlanNode& step) { return is_domain_leaf(step, domain.name); };
  if (may_remove && !has_step_where(*reduced, is_domain)) return {std::move(reduced), false};
  return {with_domain(reduced, domain.name, grouped(outer_rows, values, {}, names_of_fields(*domain.schema))), true};
}

std::optional<CorrelatedTotal> as_correlated_total(const PlanPtr& plan, const std::string& domain) {
  constexpr uint64_t kValueNodesMax = 100;  // the value is copied into the enclosing expression
  ExpressionPtr value = column_of(*plan->schema, 0);
  const PlanNode* step = plan.get();
  for (; step->kind == PlanNode::Kind::kMap && step->condition == nullptr; step = step->inputs[0].get()) {
    value = value->substitute(step->columns);
    if (value->size() > kValueNodesMax) return std::nullopt;
  }
  if (step->kind != PlanNode::Kind::kJoin || !step->keeps_left || !is_domain_leaf(*step->inputs[0], domain)) return std::nullopt;
  if (step->inputs[1]->kind != PlanNode::Kind::kGroup) return std::nullopt;
  return CorrelatedTotal{step->inputs[1], std::move(value)};
}

}  // namespace weir::sql
