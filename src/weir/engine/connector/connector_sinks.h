// The steps of DDL that concern the targets of connector sinks.
//
// Owner: called by DdlExecutor, with its lock held; flush_ending_sinks() by JobReplica.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/context.h"

namespace weir::engine {

class JobManager;
class RunningJob;

// Validates the options and the target of each connector sink that the text creates or changes. `results` has an element for each
// of `prepared`, and receives the warnings. A target that is unavailable causes a warning, not an error, and so does any
// problem of a sink that is rebuilt only because its input changes. The warning about such a sink omits its target and the reason
// if the caller `is_restricted`.
Task<Result<void>> check_connector_sinks(EngineContext* context, const JobManager* jobs, std::string_view sql,
                                         const std::vector<sql::Prepared>* prepared, const ChangePlan* plan, bool is_restricted,
                                         std::vector<StatementResult>* results);

// Commits the waiting rows of the connector sinks that `plan` drops, rebuilds or pauses. Returns a warning if rows are discarded.
Task<std::string> flush_connector_sinks(EngineContext* context, const JobManager* jobs, const ChangePlan* plan);

// These replace it once the objects are shared.
//
// The connector sinks in ChangePlan::changes that are dropped, with their jobs.
std::vector<std::pair<uint64_t, std::string>> dropped_connector_sinks(const Objects& before, const ChangePlan& plan);
// Call it before the owner stops job `id`. Commits the waiting rows of its sinks that were dropped, rebuilt or paused, but not of
// those that continue elsewhere, and stores a reply for each dropped one (failover/owner_requests.h).
Task<void> flush_ending_sinks(EngineContext* context, const JobManager* jobs, uint64_t id, const RunningJob* job);

}  // namespace weir::engine
