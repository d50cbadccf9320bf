// Lets sinks and alerts deliver their output before a change would discard it: because it drops them, or because it gives their
// input another topic, as TRUNCATE does. Once rebuilt, they could not read those rows again.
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
  sql::ObjectPtr relation;           // before the change, which moves it or drops the table
  std::vector<std::string> outputs;  // a sink with a key is omitted, because its target converges to its query
  bool is_dropped = false;
};

struct OutputDrain {
  bool is_needed() const { return !topics.empty() || !dropped.empty(); }

  std::vector<AbandonedTopic> topics;  // in the order of their names
  Names dropped;                       // the alerts and connector sinks that are dropped without FORCE, or get another connector
};

OutputDrain plan_drain(const Objects& before, const ChangePlan& plan, const EditRequest& edit,
                       const std::vector<sql::Prepared>& statements);
// Waits until the outputs have handled all records. Errors: 55000 if one is paused, has stopped, or cannot deliver; 57014.
Task<Result<void>> drain_outputs(EngineContext* context, CurrentReads deployment, Privileges* privileges, AbandonedTopic topic,
                                 const auth::Caller* caller, runtime::StopToken stop);
// Waits only for the rows that the output has read, so that DROP ends a backfill. Errors: 55000; 57014.
Task<Result<void>> drain_dropped_output(EngineContext* context, CurrentReads deployment, std::string name,
                                        runtime::StopToken stop);

}  // namespace weir::engine
