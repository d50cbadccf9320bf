// Turns ALTER ... RESUME into a request that lets a stopped object continue across the gaps in its topics.
//
// The job applies the request when it starts. The checks here serve to reject a statement, and to warn about a gap, at once.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment_status.h"
#include "weir/engine/statement_result.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

struct ResumeContext {
  EngineContext& engine;
  const DeploymentStatus& deployment;
  Privileges& privileges;
  const auth::Caller* caller;
};

// Adds the requests to `plan`, and moves objects with RESUME FROM to jobs of their own. `results` has one element per statement.
// Errors: kObjectNotInPrerequisiteState if a statement needs FROM, or must not have it.
Task<Result<void>> plan_resumes(ResumeContext context, const std::vector<sql::Prepared>* statements, ChangePlan* plan,
                                std::vector<StatementResult>* results);

// If the object has stopped at a gap, appends to the failure the statements that resume it.
void add_resume_hint(const Objects& objects, const ObjectEntry& entry, streams::JobStatus& status);

// The objects that the statements resume, with their jobs. RESUME also retries an object that has failed.
std::map<std::string, uint64_t> resumed_objects(const std::vector<sql::Prepared>& statements, const Objects& objects);

}  // namespace weir::engine
