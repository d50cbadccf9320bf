#include "weir/engine/query/map_steps.h"

#include <algorithm>

#include "weir/base/memory_charge.h"
#include "weir/streams/ops/map.h"
#include "weir/streams/ops/random_map.h"

namespace weir::engine {
namespace {

bool is_cheap_expression(const columnar::ExpressionPtr& expression) {
  constexpr uint64_t kCheapNodesMax = 100;
  if (expression == nullptr || expression->operands().empty()) return true;
  const auto is_fixed = [](const columnar::ExpressionPtr& one) { return columnar::fixed_width(one->type().kind) > 0; };
  return expression->size() <= kCheapNodesMax && is_fixed(expression) &&
         (expression->function() == "=" || std::ranges::all_of(expression->operands(), is_fixed)) &&
         std::ranges::all_of(expression->operands(), is_cheap_expression);
}

}  // namespace

bool has_cheap_steps(const streams::PlanNode& plan) {
  if (plan.inputs.empty()) return true;
  return plan.kind == streams::PlanNode::Kind::kMap && is_cheap_expression(plan.condition) &&
         std::ranges::all_of(plan.columns, is_cheap_expression) && has_cheap_steps(*plan.inputs[0]);
}

const streams::PlanNode* mapped_view(const streams::PlanNode& plan) {
  if (plan.inputs.empty()) return plan.kind == streams::PlanNode::Kind::kView && !plan.name.empty() ? &plan : nullptr;
  const bool is_map = plan.kind == streams::PlanNode::Kind::kMap && plan.method == nullptr && !streams::draws_random_values(plan);
  return is_map ? mapped_view(*plan.inputs.front()) : nullptr;
}

Result<void> check_failed_rows(const streams::Output& output) {
  for (const streams::FailedRow& row : output.failed_rows) {
    if (row.weight > 0) return fail(row.state, row.reason);
  }
  return {};
}

Result<columnar::Batch> apply_map_steps(const streams::PlanNode& plan, columnar::Batch rows) {
  if (plan.inputs.empty()) return rows;
  WEIR_TRY(rows, apply_map_steps(*plan.inputs.front(), std::move(rows)));
  streams::Output output;
  if (rows.rows > 0) streams::Map(plan).change(0, rows, output);
  WEIR_CHECK(check_failed_rows(output));
  if (output.batches.empty() || is_memory_denied()) return columnar::Batch();
  return std::move(output.batches.front());
}

}  // namespace weir::engine
