// Determines which objects or data a SQL text would change, using only its syntax. No I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::sql {

// Succeeds if `text` contains only queries, SHOW, DESCRIBE and EXPLAIN, and calls no function with a side effect. Every other
// kind of statement, including any added in the future, counts as a write.
// Errors: SQLSTATE 25006 at the first write; syntax errors.
Result<void> require_read_only(std::string_view text);

// The objects that `text` defines, up to its first syntax error. Sources and tables with IF NOT EXISTS are omitted, because
// several files may declare the same one.
std::vector<std::string> defined_names(std::string_view text);

}  // namespace weir::sql
