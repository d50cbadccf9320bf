// Pushes the conditions, order and limit of a query down into the read of a view. A condition on the key becomes a lookup, and
// the first rows of an order come from the view's cache. Performs no I/O.
#pragma once

#include <string_view>

#include "weir/base/function_ref.h"
#include "weir/engine/query_control.h"
#include "weir/sql/prepare.h"
#include "weir/streams/view/view.h"

namespace weir::engine {

// The request may select more rows than the query needs.
streams::ReadRequest make_read_request(const sql::SelectRows& statement, std::string_view view);

// Runs `read`, which reads a view, as one step of a query. Errors: kDiskError if spilled rows cannot be read. Also propagates
// errors from QueryControl.
Result<void> read_view(QueryControl& control, FunctionRef<void()> read);

}  // namespace weir::engine
