// Executes a single ALTER TABLE. If it changes the key or a type, the rows are first copied to a new topic, and one DDL change
// then makes that the table's, so a failure leaves the table as it was.
#pragma once

#include <optional>
#include <string>

#include "weir/engine/ddl/table_rebuild.h"
#include "weir/engine/query/query_service.h"

namespace weir::engine {

// The table of a text that is one ALTER TABLE with an action that may need a copy.
std::optional<std::string> table_to_rewrite(std::string_view sql, const sql::Catalog& catalog,
                                            const sql::SessionContext& session);
// A dry run converts and checks all rows. Errors: 23505, 23502 and those of the conversion; 55006 after a concurrent write.
Task<Result<std::vector<StatementResult>>> rewrite_table(DdlServices engine, std::string table, std::string sql,
                                                         ExecuteOptions options);

// --- row_copier.cc ---
// Converts the rows of a table for ALTER TABLE, and writes them to its new topic. Only their keys are held in memory.

// A dry run writes nothing. Errors: 23505, 23502 and those of the conversion; 55000 if a record cannot be read.
Task<Result<void>> copy_table_rows(EngineContext* context, QueryService* queries, const sql::CreateSource* altered,
                                   const ExecuteOptions* options);

}  // namespace weir::engine
