// Executes the statements that give a table a new topic: CREATE TABLE AS, and TRUNCATE of an append-only table. The topic is
// filled first, and one DDL change then makes it the table's, so a failure leaves no table with a part of the rows.
#pragma once

#include <vector>

#include "weir/engine/ddl/drained_change.h"

namespace weir::engine {

// For a statement that moves the table to a new topic. Errors: 2BP01 if an object writes to its topic.
Result<void> check_no_sink_writes(const sql::Object& table, const sql::Catalog& catalog);

bool rebuilds_table(const sql::Prepared& prepared);
// One of the statements of `queries` is of this kind. Errors: 0A000 if it is not the only one.
Task<Result<std::vector<StatementResult>>> rebuild_table(DdlServices engine, PreparedQueries queries);

}  // namespace weir::engine
