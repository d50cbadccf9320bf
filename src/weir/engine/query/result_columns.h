// The result columns of prepared statements. Performs no I/O.
#pragma once

#include <optional>

#include "weir/sql/prepare.h"

namespace weir::engine {

// Whether the statement changes neither rows nor objects.
bool is_reading_statement(const sql::Prepared& one);
columnar::Schema select_columns(const sql::SelectRows& statement);
// Nullopt if the statement returns no rows.
std::optional<columnar::Schema> result_columns_of(const sql::Prepared& one);

}  // namespace weir::engine
