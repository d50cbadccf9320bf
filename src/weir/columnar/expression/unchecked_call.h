// Calls whose literal arguments are validated only for the rows that reach them.
#pragma once

#include <string_view>
#include <vector>

#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

// Like make_call(), but without check_literals(). As in PostgreSQL, a row with a NULL argument then has no error.
Result<ExpressionPtr> make_unchecked_call(std::string_view name, std::vector<ExpressionPtr> arguments);

}  // namespace weir::columnar
