// The result of SHOW WARNINGS. Performs no I/O.
#pragma once

#include <vector>

#include "weir/engine/statement_result.h"

namespace weir::engine {

columnar::Schema warning_columns();
// One row for each ID, or two if only some of its objects have acknowledged it. Open warnings come first.
ViewRows warning_rows(std::vector<Warning> warnings);

}  // namespace weir::engine
