// Rewrites the INSERT of an endpoint for ALTER TABLE of its target. No I/O.
#pragma once

#include "weir/sql/table_alteration.h"
#include "weir/sql/text_edits.h"

namespace weir::sql {

// Each value keeps its column, and RETURNING keeps its columns and their names. If one is dropped, the statement becomes invalid.
void follow_inserted_columns(const InsertStatement& insert, const TableAlteration& change, TextEdits& edits);

}  // namespace weir::sql
