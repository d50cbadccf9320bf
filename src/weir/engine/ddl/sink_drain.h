// Lets the append-only sinks of a table deliver its rows before TRUNCATE removes them. A rebuilt sink could not read them again.
//
// Shard: the engine's.
#pragma once

#include <string>

#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/query_control.h"

namespace weir::engine {

// Errors: 55000 if a sink is paused, has stopped, or cannot deliver the rows; 57014.
Task<Result<void>> drain_sinks(EngineContext* context, CurrentReads deployment, Privileges* privileges, std::string table,
                               const auth::Caller* caller, runtime::StopToken stop);

}  // namespace weir::engine
