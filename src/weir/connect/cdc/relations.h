// Derives the relation SOURCE.NAME from a table, and compares the two after the table has changed. Pure.
#pragma once

#include <string>
#include <vector>

#include "weir/connect/cdc/captured_table.h"
#include "weir/connect/cdc/table_list.h"

namespace weir::connect::cdc {

// For a statement. A table that has stopped keeps its relation, so that the others can be refreshed. A new one is rejected.
Result<std::vector<SourceTable>> relations_of(const CaptureSettings& settings, const std::vector<ListedTable>& listed,
                                              const std::vector<CapturedTable>& tables);

// Returns a warning for each difference between a relation and its table. Fails if the relation would show wrong values.
Result<std::vector<std::string>> compare_with_relation(const CaptureSettings& settings, const CapturedTable& table,
                                                       const SourceTable& relation);

// Sets the key and key_format of a table that has its fields. `key` is empty for a table without one.
Result<void> set_table_key(CapturedTable& table, const std::vector<std::string>& key);
// `progress` is null for a new table.
Result<void> check_key_format(const CapturedTable& table, const TableProgress* progress);

}  // namespace weir::connect::cdc
