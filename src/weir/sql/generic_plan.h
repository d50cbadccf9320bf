// Plans a query once for all values of its parameters. No I/O.
#pragma once

#include "weir/sql/prepare.h"

namespace weir::sql {

// Each parameter occurs once in `text`, and gets the type that a quoted literal would get in its place; `parameters` receives
// these types. The plan is evaluated in a columnar::ParameterScope with their values, followed by the value of now().
//
// Returns nullopt if `text` is not one valid query, if the plan is too large to keep, or if it depends on more than the catalog,
// the user, TimeZone and DateStyle: on a value, on the time of planning, or on the session. `catalog` has a session.
std::optional<Prepared> prepare_generic(std::string_view text, Catalog& catalog, std::vector<columnar::Type>& parameters);
// The same for an UPDATE, a DELETE, or an INSERT with VALUES.
std::optional<Prepared> prepare_generic_write(std::string_view text, Catalog& catalog, std::vector<columnar::Type>& parameters);

}  // namespace weir::sql
