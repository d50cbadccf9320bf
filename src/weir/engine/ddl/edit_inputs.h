// Reads what the plan of an edit must know about topics and running dataflows.
//
// Shard: the engine's, under the DDL lock.
#pragma once

#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/job/deployment.h"

namespace weir::engine {

// Calls plan_change() until it has all facts. Errors: those of plan_change(); 55000 if the edit needs all nodes to be upgraded.
Task<Result<ChangePlan>> plan_edit(EngineContext* context, Deployment* deployment, const RemainingObjects* rest,
                                   const Names* defined, EditRequest edit, const Request* request);
// Errors: 55000 if a node that has yet to be upgraded could not read the changed objects.
Task<Result<void>> check_file_version(Deployment* deployment, DdlChange change, const Names* defined);
// Notes where the new dataflows begin to read. An offset that cannot be read stays 0, so that a later edit assumes the worst.
Task<void> record_first_offsets(EngineContext* context, ChangePlan* plan);

}  // namespace weir::engine
