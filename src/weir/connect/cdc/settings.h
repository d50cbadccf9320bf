// The options that all sources with tables have, validated. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/connect/options.h"
#include "weir/database/address.h"
#include "weir/postgres/quote.h"

namespace weir::connect::cdc {

// Stands for an unquoted * in a table pattern.
inline constexpr char kWildcard = '\1';

struct CaptureSettings {
  std::string source;
  std::string database;
  std::vector<postgres::TableName> tables;  // these three with their schemas
  std::vector<postgres::TableName> table_patterns;
  std::vector<postgres::TableName> excluded_tables;
  std::vector<postgres::TableName> text_columns;  // these three as relation and column
  std::vector<postgres::TableName> columns;
  std::vector<postgres::TableName> excluded_columns;
  bool folds_names = false;  // relations have lowercase names
  int64_t chunk_rows_max = 0;
  bool snapshots_on_schema_change = true;
  bool snapshots_on_database_change = false;
  Duration timeout = {};

  // For a statement that must end within `left`: shortens `timeout`, and the time to connect to each host of `address`.
  void limit_timeout(Duration left, database::Address& address);
};

// `schema` is that of tables whose names are not qualified.
Result<void> read_capture_settings(Options& options, const std::string& schema, CaptureSettings& settings);

}  // namespace weir::connect::cdc
