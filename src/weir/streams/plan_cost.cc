#include "weir/streams/plan_cost.h"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>
#include <vector>

#include "weir/columnar/expression/failure.h"

namespace weir::streams {
namespace {

constexpr uint64_t kFastExpressionNodesMax = 200;
constexpr auto kLinearFunctions = std::to_array<std::string_view>({"=",
                                                                   "<>",
                                                                   "<",
                                                                   "<=",
                                                                   ">",
                                                                   ">=",
                                                                   "+",
                                                                   "-",
                                                                   "*",
                                                                   "/",
                                                                   "%",
                                                                   "::",
                                                                   "||",
                                                                   "->",
                                                                   "->>",
                                                                   "abs",
                                                                   "round",
                                                                   "case",
                                                                   "coalesce",
                                                                   "in list",
                                                                   "is null",
                                                                   "is not null",
                                                                   "is distinct from",
                                                                   "length",
                                                                   "lower",
                                                                   "upper",
                                                                   "date_trunc",
                                                                   "date_part",
                                                                   "extract",
                                                                   columnar::kValueOrNull,
                                                                   columnar::kTrueOrFailed,
                                                                   columnar::kFailureOf,
                                                                   columnar::kUnlessFailed});

bool is_machine_value(const ExpressionPtr& expression) {
  const columnar::TypeKind kind = expression->type().kind;
  return !columnar::is_variable_width(kind) && kind != columnar::TypeKind::kNumeric;
}

bool is_fast_expression(const ExpressionPtr& expression) {
  const std::span<const ExpressionPtr> operands = expression->operands();
  if (operands.empty()) return true;
  const bool is_arithmetic = is_machine_value(expression) && std::ranges::all_of(operands, is_machine_value);
  return (is_arithmetic || std::ranges::contains(kLinearFunctions, expression->function())) &&
         std::ranges::all_of(operands, is_fast_expression);
}

bool has_slow_step(const PlanNode& step, std::set<const PlanNode*>& seen) {
  if (!seen.insert(&step).second) return false;
  std::vector<ExpressionPtr> all = step.columns;
  all.insert(all.end(), {step.condition, step.valid_from, step.valid_until, step.ttl_time});
  for (const columnar::Aggregate& aggregate : step.aggregates) all.insert(all.end(), {aggregate.argument, aggregate.filter});
  for (const JoinKey& key : step.join_keys) all.insert(all.end(), {key.left, key.right});
  return step.pattern != nullptr || may_compute_long(all) ||
         std::ranges::any_of(step.inputs, [&](const PlanPtr& input) { return has_slow_step(*input, seen); });
}

}  // namespace

bool may_compute_long(std::span<const ExpressionPtr> expressions) {
  uint64_t nodes = 0;
  for (const ExpressionPtr& expression : expressions) {
    if (expression == nullptr || expression->operands().empty()) continue;
    nodes += expression->size();
    if (nodes > kFastExpressionNodesMax || !is_fast_expression(expression)) return true;
  }
  return false;
}

bool may_compute_long(const PlanNode& plan) {
  std::set<const PlanNode*> seen;
  return has_slow_step(plan, seen);
}

}  // namespace weir::streams
