// The last step of binding an ad hoc query, for statements that change its logical plan first.
#pragma once

#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

Result<SelectRows> select_rows_of(const StatementContext& context, const SelectStatement& statement,
                                  QueryPlanner::AdHocQuery ordered);

}  // namespace weir::sql
