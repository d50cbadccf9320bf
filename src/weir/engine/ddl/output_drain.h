// Lets the alerts and append-only sinks of a table handle its rows before TRUNCATE removes them. Once rebuilt, they could not
// read them again.
//
// Shard: the engine's.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/query_control.h"

namespace weir::engine {

// A sink with a key is omitted, because its target converges to its query.
std::vector<std::string> outputs_to_drain(const sql::Catalog& catalog, const std::string& table);
// Errors: 55000 if one of `outputs` is paused, has stopped, or cannot deliver the rows; 57014.
Task<Result<void>> drain_outputs(EngineContext* context, CurrentReads deployment, Privileges* privileges, std::string table,
                                 std::vector<std::string> outputs, const auth::Caller* caller, runtime::StopToken stop);

}  // namespace weir::engine
