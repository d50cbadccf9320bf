// Records in a table's properties which columns its sink writes. They are identified by field ID, because a name can be reused.
// Performs no I/O.
#pragma once

#include <string>

#include "weir/lake/iceberg/table.h"

namespace weir::connect {

// These three require an existing table with an open commit. `is_new`: it is the first commit of a new or rebuilt sink.
lake::Properties written_column_properties(const lake::Table& table, bool is_new);
// Errors: kUndefinedColumn if a name refers to another column than in the last commit.
Result<void> check_written_columns(const lake::Table& table);
// Names the columns that the commit does not write, and those that it adds. Empty if it writes all columns.
std::string unwritten_columns_notice(const lake::Table& table);

// The same for the columns that the sink stopped and began writing in its first commit.
std::string unwritten_columns_warning(const lake::Table& table);

}  // namespace weir::connect
