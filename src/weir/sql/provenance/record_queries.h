// Plans the queries for the source records of one row of a result (docs/dashboards.md, "Source records"). No I/O.
//
// Invariants: the cells of the row become literals, never SQL text. The caller checks the permissions first.
//
// Errors: 0A000 or 54001 if the plan cannot tell the records; other errors if the row does not fit the result.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/sql/dashboard.h"

namespace weir::sql {

struct SelectedRow {
  std::vector<std::optional<std::string>> cells;  // as the HTTP API returns them
  std::optional<size_t> column;                   // nullopt for all values of the row
  uint64_t limit = 0;                             // of the records of each source
  // By default the row is found by its key, or else by the columns that are not aggregates, since those change.
  bool compares_all_cells = false;
};

// The columns of a record query. Without records it returns one row, which is NULL from kRecord on.
enum class RecordColumn : uint8_t {
  kMatches,  // how many rows of the recomputed result are taken for the selected one
  kIsEqual,  // whether one of them has the selected values
  kValue,    // the recomputed value, as text
  kUses,     // like kTotal, but a record counts each time that it is used
  kTotal,
  kRecord,  // _partition, _offset, _timestamp, _key and the declared columns; newest first
};

struct RecordQueries {
  std::vector<std::string> sources;
  std::vector<Prepared> statements;  // one for each source
  std::set<std::string> notes;
};

Result<RecordQueries> plan_record_queries(const PreparedPanel& panel, const SelectedRow& row, const Catalog& catalog);

}  // namespace weir::sql
