// Waits for views to catch up: for REFRESH MATERIALIZED VIEW, for the views that CREATE TABLE AS reads, and for outputs before
// TRUNCATE.
//
// Shard: runs on the engine's shard.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/query_control.h"

namespace weir::engine {

enum class Refresh : uint8_t { kVisible, kDurable };  // after kDurable, a crash does not make a view read the records again

// Waits until the views among `names`, and those that they read, reflect every record that their topics have now.
// Errors: 55000 if one is paused or has stopped.
Task<Result<void>> refresh_views(EngineContext* context, CurrentReads deployment, std::vector<std::string> names,
                                 QueryControl* control, Refresh until = Refresh::kVisible);

}  // namespace weir::engine
