// Finds the records that an ad hoc query or a record search needs from a topic. No I/O.
//
// Invariants: the reader still evaluates all of its conditions, so it may be given more records than it needs.
#pragma once

#include "weir/sql/planner/access_plan.h"

namespace weir::sql {

// `schema` is that of a source. Timestamps give the range no end, because a later record may have an earlier timestamp.
streams::ScanRange scan_range_of(const KeyCondition& condition, const columnar::Schema& schema);
// For all occurrences of `source` in the plan. Without any, it is the whole topic.
streams::ScanRange scan_range_of(const AccessPlan& plan, const streams::SourceDefinition& source);

}  // namespace weir::sql
