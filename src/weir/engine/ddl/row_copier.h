// Converts the rows of a table for ALTER TABLE, and writes them to its new topic. Only their keys are held in memory.
#pragma once

#include "weir/engine/query/query_service.h"

namespace weir::engine {

// A dry run writes nothing. Errors: 23505, 23502 and those of the conversion; 55000 if a record cannot be read.
Task<Result<void>> copy_table_rows(EngineContext* context, QueryService* queries, const sql::CreateSource* altered,
                                   const ExecuteOptions* options);

}  // namespace weir::engine
