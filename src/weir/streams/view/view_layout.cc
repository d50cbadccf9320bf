#include "weir/streams/view/view_layout.h"

#include <algorithm>

#include "weir/streams/plan.h"

namespace weir::streams {
namespace {

// Only the plans of planner version 5 and later have leaves with properties.
bool is_physical_view_plan(const PlanNode& plan) {
  return plan.leaf_properties != nullptr ||
         std::ranges::any_of(plan.inputs, [](const PlanPtr& input) { return is_physical_view_plan(*input); });
}

}  // namespace

ViewLayout layout_of(const ViewDefinition& view) {
  return {view.name, view.plan->schema, view.key, view.key.empty() && is_physical_view_plan(*view.plan)};
}

}  // namespace weir::streams
