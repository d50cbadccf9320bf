#include "weir/sql/optimizer/physical_plan.h"

namespace weir::sql {

Result<streams::PlanPtr> choose_join_method(const streams::PlanPtr& step, const PhysicalContext& context) { return step; }

}  // namespace weir::sql
