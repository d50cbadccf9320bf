// The options that a source passes on to its tables: watermark_columns, watermark_delay, idle_timeout and late_topic.
#pragma once

#include <map>
#include <string>

#include "weir/sql/resolution.h"

namespace weir::sql {

// Parts of the tables' statements. Each begins with a comma.
struct SourceTableClauses {
  std::map<std::string, std::string> watermarks;  // by table
  std::string options;
};

// Errors are positioned at `at`. Types and values are checked when the tables' statements are bound.
Result<SourceTableClauses> bind_source_table_options(const SourceText& text, Span at, const streams::ConnectorOptions& options,
                                                     const Resolution& tables);

}  // namespace weir::sql
