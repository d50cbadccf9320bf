// Reads SQL from the body of a request.
#pragma once

#include <string>
#include <string_view>

#include "weir/http/router.h"

namespace weir::console {

// Errors: kInvalidArgument if the body is not text.
Result<std::string> sql_of(http::Request& request);
// The options for routes that take SQL.
http::RouteOptions sql_body();

// Whether `sql` is a single query, whose rows can be fetched through a cursor.
bool is_query(std::string_view sql);

}  // namespace weir::console
