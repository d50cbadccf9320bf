// The setting weir.read_your_writes.
//
// Shard: runs on the engine's shard.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/query_control.h"

namespace weir::engine {

// If the setting is on, waits until `relations` reflect what the session has written. Errors: those of refresh_views().
Task<Result<void>> wait_for_own_writes(EngineContext* context, CurrentReads deployment, const Request* request,
                                       const std::vector<std::string>* relations, QueryControl* control);

}  // namespace weir::engine
