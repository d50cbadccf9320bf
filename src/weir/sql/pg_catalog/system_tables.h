// The tables in which clients look up what there is: pg_catalog and information_schema, as PostgreSQL 15 has them.
#pragma once

#include <string_view>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/sql/catalog.h"

namespace weir::sql {

// By the name with its schema, or one of pg_catalog by itself: "pg_catalog.pg_class", "pg_class", "information_schema.tables".
// Null: there is no such table. The object's name is the whole one.
ObjectPtr system_table(std::string_view name);
// Its rows, as `catalog` is. `name`: the object's.
std::vector<columnar::Batch> rows_of_system_table(std::string_view name, const Catalog& catalog);

}  // namespace weir::sql
