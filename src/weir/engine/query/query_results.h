// Makes the result of a statement from a query that has finished.
#pragma once

#include "weir/engine/query/query_run.h"
#include "weir/engine/statement_result.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

// Its rows, as values.
Task<Result<ViewRows>> take_values(QueryRun* query, QueryControl* control);
// The result of EXPLAIN ANALYZE. `catalog` has the objects that the caller may see.
StatementResult analysis_of(const sql::AnalyzeQuery& statement, QueryRun& query, const sql::Catalog& catalog, Duration time);

}  // namespace weir::engine
