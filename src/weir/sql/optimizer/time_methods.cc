#include "weir/sql/optimizer/physical_plan.h"

namespace weir::sql {

Result<streams::PlanPtr> choose_time_method(const streams::PlanPtr& step, const PhysicalContext& context) { return step; }

Result<streams::PlanPtr> finish_time_methods(const streams::PlanPtr& step, const PhysicalContext& context) { return step; }

}  // namespace weir::sql
