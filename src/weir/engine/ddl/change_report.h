// Reports the effects of a DDL script in addition to its command tags: the list of changes, and warnings. Performs no I/O.
#pragma once

#include <string_view>
#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/statement_result.h"

namespace weir::engine {

// `results` has one entry for each element of `prepared`. If it is empty, one entry is added.
void report_change(const ChangePlan& plan, const std::vector<sql::Prepared>& prepared, const ExecuteOptions& options,
                   std::vector<StatementResult>& results);

// Warns of the objects that each statement stops. `visible` has the same statements, prepared against the caller's catalog.
// Errors: 0A000 if `planner`, the version that all nodes support, is that of a release without FORCE.
Result<void> report_forced_drops(const std::vector<sql::Prepared>& statements, const std::vector<sql::Prepared>& visible,
                                 int planner, std::vector<StatementResult>& results);

// The end of an error about hidden dependents. Empty unless a statement is a DROP.
std::string_view force_hint(const std::vector<sql::Prepared>& statements);

}  // namespace weir::engine
