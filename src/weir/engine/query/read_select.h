// Turns a read of the HTTP API into an ad hoc query. Performs no I/O.
#pragma once

#include "weir/engine/engine.h"
#include "weir/sql/prepare.h"
#include "weir/streams/view/view.h"

namespace weir::engine {

// Rows that are equal in the requested order are sorted by the view's key, or by all columns if it has none. Without an
// order, the limit selects arbitrary rows of a spilled view, whose lowest keys only a scan can find.
// Errors: kInvalidArgument for an unknown column or a value of the wrong type.
Result<sql::SelectRows> select_rows_of(const streams::View& view, const Engine::ReadQuery& query);

}  // namespace weir::engine
