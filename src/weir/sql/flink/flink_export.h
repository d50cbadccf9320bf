// Translates a SQL file to a script for Flink's SQL client that reads and writes the same topics. No I/O.
//
// The script is written from the logical plans, so names are resolved and types are known. Each materialized view is written to a
// topic with its name.
//
// Errors: those of prepare(), or kInvalidArgument with SQLSTATE 0A000 and one line for each object that cannot be translated.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace weir::sql {

Result<std::string> export_to_flink(std::string_view text, std::string_view bootstrap_servers);

}  // namespace weir::sql
