// Describes what an edit does to the history of each object, and to the systems that it writes to. Performs no I/O.
#pragma once

#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/job/deployment_status.h"
#include "weir/engine/statement_result.h"

namespace weir::engine {

// Sets ObjectChange::rows_max from the current sizes of the views.
void estimate_affected_rows(const DeploymentStatus& deployment, std::vector<ObjectChange>& changes);
// Sets ObjectChange::description, and adds the warnings and notices.
void describe_changes(const ChangePlan& plan, bool is_dry_run, StatementResult& result);
// Empty unless a change that is not among `visible` has an effect outside Weir.
std::string hidden_effects_warning(const std::vector<ObjectChange>& all, const std::vector<ObjectChange>& visible);
// Whether ExecuteOptions::is_strict rejects the change. `dropped` has the objects that the text drops explicitly.
bool is_rejected_if_strict(const Objects& before, const ObjectChange& change, const Names& dropped);
// The error for these changes, which may be none if the caller may not see them.
Error strict_error(const std::vector<ObjectChange>& rejected);

}  // namespace weir::engine
