// Creates the plans that sessions cache.
//
// Shard: runs on the engine's shard.
#pragma once

#include "weir/engine/generic_plan.h"
#include "weir/engine/query/query_service.h"

namespace weir::engine {

// As Engine::plan(). The types of the parameters may be unknown. The plan returns at most `rows_max` rows.
Task<GenericPlanPtr> make_generic_plan(QueryPool* pool, const ObjectStore* store, Privileges* privileges, QueryService* service,
                                       std::string sql, std::vector<columnar::Type> parameters, RequestPtr request,
                                       std::optional<uint64_t> rows_max = {});

}  // namespace weir::engine
