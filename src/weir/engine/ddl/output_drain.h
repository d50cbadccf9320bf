// Lets the alerts and append-only sinks of a table or a source handle its rows before it gets another topic, as by TRUNCATE.
// Once rebuilt, they could not read them again.
//
// Shard: the engine's.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/query_control.h"

namespace weir::engine {

struct AbandonedTopic {
  sql::ObjectPtr relation;           // before the change
  std::vector<std::string> outputs;  // a sink with a key is omitted, because its target converges to its query
};

// In the order of the topics.
std::vector<AbandonedTopic> plan_drain(const Objects& before, const ChangePlan& plan, const EditRequest& edit);
// Errors: 55000 if the change drops, without FORCE, a sink or an alert whose receiver does not take its output now.
Result<void> check_dropped_outputs(const DeploymentStatus& deployment, const ChangePlan& plan,
                                   const std::vector<sql::Prepared>& statements);
// Errors: 55000 if one of the outputs is paused, has stopped, or cannot deliver the rows; 57014.
Task<Result<void>> drain_outputs(EngineContext* context, CurrentReads deployment, Privileges* privileges, AbandonedTopic topic,
                                 const auth::Caller* caller, runtime::StopToken stop);

}  // namespace weir::engine
