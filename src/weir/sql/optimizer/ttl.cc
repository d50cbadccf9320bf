#include "weir/sql/optimizer/physical_plan.h"

namespace weir::sql {

Result<streams::PlanPtr> apply_ttl(const streams::PlanPtr& step, const PhysicalContext& context) { return step; }

}  // namespace weir::sql
