// Determines from its syntax alone what a SQL text would change. No I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::sql {

// Succeeds when `text` has only queries, SHOW, DESCRIBE and EXPLAIN, and calls no function with a side effect. Any other kind of
// statement counts as a change, also one that is added later.
// Errors: SQLSTATE 25006 at the first change; syntax errors.
Result<void> require_read_only(std::string_view text);

// The objects that `text` defines, up to its first syntax error. Sources and tables with IF NOT EXISTS are omitted, because
// several files may declare the same one.
std::vector<std::string> defined_names(std::string_view text);

}  // namespace weir::sql
