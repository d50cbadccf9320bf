// Errors of SQL statements as JSON: {"error": "...", "sqlstate": "42P01", "position": 15, "hint": "..."}. `position` and `hint`
// are null when the error has none.
#pragma once

#include "weir/base/error.h"
#include "weir/codec/json_writer.h"
#include "weir/http/message.h"

namespace weir::console {

// Writes the fields that follow "error".
void add_sql_error_fields(codec::JsonWriter& json, const Error& error);
http::Response sql_error(const Error& error);

}  // namespace weir::console
