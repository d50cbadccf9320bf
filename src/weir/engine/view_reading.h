// Which rows of a view a query can need: a condition on its key finds them at once, and the first rows of an order are kept ready
// by the view. Pure.
#pragma once

#include <string_view>

#include "weir/sql/prepare.h"
#include "weir/streams/view/view.h"

namespace weir::engine {

// Others may come too.
streams::ReadRequest read_of(const sql::SelectRows& statement, std::string_view view);

}  // namespace weir::engine
