// A process of `weir sql run --group` has no broker that passes it the recoveries, so it reads them.
#pragma once

#include "weir/engine/context.h"

namespace weir::engine {

// Makes the promotions that have brought the catalog of the group known to the context. Does nothing on a node, without a group,
// or if the cluster does not reveal its recoveries. Errors: the cluster is unreachable.
Task<Result<void>> read_group_recoveries(EngineContext* context, client::Patience patience);

}  // namespace weir::engine
