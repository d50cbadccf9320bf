// The system tables through which clients inspect the catalog: pg_catalog and information_schema, as in PostgreSQL 15.
#pragma once

#include <string_view>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/sql/catalog.h"

namespace weir::sql {

// Finds "pg_catalog.pg_class", "pg_class" or "information_schema.tables"; only pg_catalog is implicit. Returns null if the table
// does not exist. The object's name is always qualified.
ObjectPtr system_table(std::string_view name);
// Returns the rows of a system table for `catalog`. `name` is the qualified name of the table, and `now` the time
// of the query.
std::vector<columnar::Batch> rows_of_system_table(std::string_view name, const Catalog& catalog, columnar::TimestampUs now = 0);

}  // namespace weir::sql
