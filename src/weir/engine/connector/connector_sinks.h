// The steps of DDL that concern the targets of connector sinks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/job/deployment_status.h"

namespace weir::engine {

// For all sinks of a statement together.
inline constexpr Duration kSinkFlushTimeMax = 20s;

// Validates the options and the target of each connector sink that the text creates or changes. `results` has an element for each
// of `prepared`, and receives the warnings. A target that is unavailable causes a warning, not an error, and so does any
// problem of a sink that is rebuilt only because its input changes. The warning about such a sink omits its target and the reason
// if the caller `is_restricted`. Errors: 55000 if a new sink would replace rows that it cannot compute again.
Task<Result<void>> check_connector_sinks(EngineContext* context, const DeploymentStatus* deployment, std::string_view sql,
                                         const std::vector<sql::Prepared>* prepared, const ChangePlan* plan, bool is_restricted,
                                         std::vector<StatementResult>* results);

// Null unless `name` is a valid sink with a connector.
const streams::SinkDefinition* connector_sink_named(const Objects& objects, std::string_view name);
// Makes a sink that runs in this process commit before its interval ends.
void request_sink_flush(const DeploymentStatus& deployment, std::string_view name);
// Commits the waiting rows. Returns the warning for DROP if the target does not have them by the deadline, or after an error.
Task<std::string> flush_sink(EngineContext* context, const RunningJob* job, std::string name, client::Patience patience);

}  // namespace weir::engine
