// Applies the options columns and exclude_columns. A column list in the publication would make PostgreSQL reject DROP COLUMN,
// and UPDATE with REPLICA IDENTITY FULL, so the source removes the columns itself. Pure.
//
// Invariants:
// - An excluded column is remembered by its number, for as long as the options exclude the name that it had.
// - A table that replaces another inherits its exclusions. Its new columns are excluded, with an empty name, until an option
//   lists them.
// - A table with a column list writes only the columns of its relation, so a new name is captured only after a statement.
#pragma once

#include <string>
#include <vector>

#include "weir/connect/cdc/captured_table.h"
#include "weir/connect/cdc/table_list.h"

namespace weir::connect::cdc {

// The errors of a statement, for both databases.
std::unexpected<Error> unconfirmed_column(const std::string& name);
std::unexpected<Error> formerly_excluded_column(const std::string& relation, const std::string& name, const std::string& former);
std::unexpected<Error> unknown_listed_column(std::string_view option, const postgres::TableName& column);

// Sets has_column_list and `excluded` from the table's stored_columns. `progress` is null for a new table. Fails if the options
// name a column that the table lacks, because the data to exclude may then have another name.
Result<void> exclude_columns(const CaptureSettings& settings, const ListedTable& listed, const TableProgress* progress,
                             CapturedTable& table);

// For a statement. Fails if an option names an unknown table or column, or if a pattern adds what may be a copy of a table with
// excluded columns.
Result<void> check_column_options(const CaptureSettings& settings, const std::vector<ListedTable>& listed,
                                  const std::vector<CapturedTable>& tables);

// The indexes of the columns of a Relation message that may be written. The message can be older than the definition and has no
// column numbers, so a column is omitted if an excluded one may have had its place.
std::vector<size_t> writable_columns(const std::vector<RelationColumn>& columns, const CapturedTable& table);

// The excluded columns, also under their current names, which a copy of the table would have.
std::vector<NumberedColumn> exclusions_to_store(const CapturedTable& table);

}  // namespace weir::connect::cdc
