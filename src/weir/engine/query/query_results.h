// Makes the result of a statement from a query that has finished.
#pragma once

#include <optional>

#include "weir/engine/query/query_run.h"
#include "weir/engine/statement_result.h"
#include "weir/sql/prepare.h"

namespace weir::engine {

// Its rows, as values.
Task<Result<ViewRows>> take_values(QueryRun* query, QueryControl* control);
// The result of EXPLAIN ANALYZE. `catalog` has the objects that the caller may see.
StatementResult analysis_of(const sql::AnalyzeQuery& statement, QueryRun& query, const sql::Catalog& catalog, Duration time);

// --- result_columns.cc ---
// The result columns of prepared statements. Performs no I/O.

// Whether the statement changes neither rows nor objects.
bool is_reading_statement(const sql::Prepared& one);
columnar::Schema select_columns(const sql::SelectRows& statement);
// Nullopt if the statement returns no rows.
std::optional<columnar::Schema> result_columns_of(const sql::Prepared& one);

}  // namespace weir::engine
