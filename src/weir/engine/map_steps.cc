#include "weir/engine/map_steps.h"

#include "weir/base/memory_charge.h"
#include "weir/streams/ops/map.h"
#include "weir/streams/ops/random_map.h"
#include "weir/streams/plan_cost.h"

namespace weir::engine {

bool has_cheap_steps(const streams::PlanNode& plan) {
  const streams::PlanNode* step = &plan;
  while (step->kind == streams::PlanNode::Kind::kMap && !step->inputs.empty()) step = step->inputs.front().get();
  return step->inputs.empty() && !streams::may_compute_long(plan);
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
