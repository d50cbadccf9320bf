// Reports the effects of a DDL script in addition to its command tags: the list of changes, and warnings. Performs no I/O.
#pragma once

#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/statement_result.h"

namespace weir::engine {

// `results` has one entry for each element of `prepared`. If it is empty, one entry is added.
void report_change(const ChangePlan& plan, const std::vector<sql::Prepared>& prepared, const ExecuteOptions& options,
                   std::vector<StatementResult>& results);

}  // namespace weir::engine
