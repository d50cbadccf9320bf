// What the source remembers about the records in a table's topic, also after a lost slot: the types that they were written with,
// and which versions are not exact. It is stored in the field "history" of the position. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/connect/cdc/captured_table.h"
#include "weir/connect/source_connector.h"
#include "weir/streams/cut.h"

namespace weir::connect::cdc {

struct TableHistory {
  struct ColumnType {
    int64_t last_label = 0;  // those with a larger OID were added later
    int64_t hash = 0;
  };
  struct InexactVersions {
    std::set<std::string> columns;  // with those of the key if whole rows are affected
    int64_t until_us = 0;
  };

  // Returns the fields whose values have another text since the last call.
  std::vector<size_t> observe_types(const CapturedTable& table);
  // Call it after reading the catalog and for each batch. `time_us` is that of the last transaction.
  void observe_progress(const CapturedTable& table, const TableProgress& progress, int64_t time_us);
  std::vector<streams::VersionWarning> version_warnings(const CapturedTable& table, const SourceTable& relation) const;

  std::map<int64_t, ColumnType> types;  // by column number
  InexactVersions undated;              // they changed without events
  InexactVersions reread;               // they may have later TOAST values
  bool is_outdated = false;             // at the last observation; not stored
};

// Returns an entry for each table of `position`. Errors: kMalformedFile.
Result<std::vector<TableHistory>> parse_table_histories(std::string_view text, const CapturePosition& position);
// Adds them to `text`, the JSON object of `position`.
std::string with_table_histories(std::string text, const CapturePosition& position, const std::vector<TableHistory>& histories);

}  // namespace weir::connect::cdc
