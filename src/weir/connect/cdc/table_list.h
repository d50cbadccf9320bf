// Decides which tables a source captures, and the names of their relations. Pure.
//
// Invariants: a relation keeps its table for as long as the options select that table.
//
// Errors: kUndefinedTable; kDuplicateTable.
#pragma once

#include <string>
#include <vector>

#include "weir/connect/cdc/position.h"
#include "weir/connect/cdc/settings.h"
#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {

struct ListedTable {
  postgres::TableName name;
  std::string relation = {};              // the NAME of SOURCE.NAME
  const SourceTable* declared = nullptr;  // null for a table that is being added
  bool is_running = false;                // `declared` is in use, and is not about to be replaced
};

std::string topic_of(const CaptureSettings& settings, const postgres::TableName& table);

// For a statement: gives each selected table a relation. The result points into `declared`.
Result<std::vector<ListedTable>> name_relations(const CaptureSettings& settings, const std::vector<postgres::TableName>& selected,
                                                const std::vector<SourceTable>& declared);

// For a running source: the table of each relation, even if it no longer exists. The result points into `declared`.
std::vector<ListedTable> tables_of_relations(const CaptureSettings& settings, std::vector<postgres::TableName> selected,
                                             const CapturePosition& position, const std::vector<SourceTable>& declared);

// A warning about the selected tables that are not captured, or "".
std::string new_matches_warning(const CaptureSettings& settings, const std::vector<postgres::TableName>& selected,
                                const std::vector<ListedTable>& captured);

}  // namespace weir::connect::cdc
