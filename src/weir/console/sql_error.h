// Errors of SQL statements as JSON: {"error": "...", "sqlstate": "42P01", "position": 15, "hint": "..."}. `position` and `hint`
// are null when the error has none.
#pragma once

#include <string>

#include "weir/base/error.h"
#include "weir/http/message.h"

namespace weir::console {

// The members after "error", each with its leading comma.
std::string sql_error_members(const Error& error);
http::Response sql_error(const Error& error);

}  // namespace weir::console
