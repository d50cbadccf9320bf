// Checks the planned effect of ALTER TABLE and of indexes on tables. No I/O.
#pragma once

#include "weir/engine/job/deployment.h"

namespace weir::engine {

// `planner` is the version that all nodes support. Errors: 55000 if one could not load the change; 0A000.
Result<void> check_table_changes(const DdlChange& change, int planner);

}  // namespace weir::engine
