// Decides which rows and columns of a table's topic equal the table. PostgreSQL changes some without events, when a definition
// changes. They are outdated until the end of the next snapshot. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "weir/connect/cdc/captured_table.h"
#include "weir/connect/cdc/position.h"
#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {

// Whether records that have a column in the type `written` may be read as `declared`: each value is then exact, or is reported
// as out of range.
bool is_readable_as(const columnar::Type& written, const columnar::Type& declared);

// Compares `table` with the definition that was last seen, and marks what has become outdated. Afterwards the fingerprints differ
// if the table should be read again. `added_empty_partitions` says that added_partitions() have no rows.
void observe_definition(const CapturedTable& table, bool added_empty_partitions, TableProgress& progress);

// The OIDs of the partitions that are new since the definition was last seen. Empty if the others have changed too.
std::vector<int64_t> added_partitions(const CapturedTable& table, const TableProgress& progress);

// The fields of `table` for which a change with the columns of an earlier or later definition has no value.
std::vector<size_t> fields_missing_from(const std::vector<RelationColumn>& columns, const CapturedTable& table);
void mark_outdated(const CapturedTable& table, size_t field, TableProgress& progress);

// The columns of `table` that are not `outdated`, each in its own type and in that of `relation`, as which it must be readable.
streams::ColumnDigests complete_columns(const CapturedTable& table, const SourceTable& relation,
                                        const std::vector<int64_t>& outdated);

}  // namespace weir::connect::cdc
