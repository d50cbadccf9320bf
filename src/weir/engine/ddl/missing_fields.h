// Compares the columns of new JSON sources with the latest records of their topics, because a misspelled column is NULL.
#pragma once

#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/object_store.h"
#include "weir/engine/context.h"
#include "weir/engine/statement_result.h"

namespace weir::engine {

// Adds notices to `results`, which has an entry for each of `prepared`. Omits topics that cannot be read promptly.
// The notices name fields, so the caller must have been authorized to create the sources.
Task<void> report_missing_fields(EngineContext* context, const ObjectStore* store, const ChangePlan* plan,
                                 const std::vector<sql::Prepared>* prepared, std::vector<StatementResult>* results);

}  // namespace weir::engine
