// Replaces the materialized views of a logical plan by their queries, so that an ad hoc query computes them again. No I/O.
//
// Unlike AS OF (planner/as_of.h), it reproduces the current rows of a view: it omits the rows whose expressions fail, and the
// keys that have expired or have not been emitted yet.
//
// Errors: 0A000 if a view has no plan; 54001 if the views are nested too deeply.
#pragma once

#include "weir/base/error.h"
#include "weir/sql/catalog.h"

namespace weir::sql {

Result<streams::PlanPtr> with_expanded_views(const streams::PlanPtr& plan, const Catalog& catalog);

}  // namespace weir::sql
