// Creates the plans that sessions cache.
//
// Shard: runs on the engine's shard.
#pragma once

#include "weir/engine/generic_plan.h"
#include "weir/engine/query/query_service.h"

namespace weir::engine {

// As Engine::plan().
Task<GenericPlanPtr> make_generic_plan(QueryPool* pool, const ObjectStore* store, Privileges* privileges, QueryService* service,
                                       std::string sql, size_t parameters, RequestPtr request);

}  // namespace weir::engine
