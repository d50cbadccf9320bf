// Rewrites a logical plan so that it pairs each of its rows with the source records from which the row is computed. No I/O.
//
// A group becomes a projection of its keys, so most paths hold no state. A path joins the original step only where a later
// condition reads an aggregate or a rank.
//
// Errors: 0A000 if a step has no such relation to its input; 54001 above kRecordPathsMax.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/streams/plan.h"

namespace weir::sql {

inline constexpr size_t kRecordPathsMax = 100;

// The way from one leaf of a plan to its root.
struct RecordPath {
  streams::PlanPtr source;    // the leaf
  streams::PlanPtr plan;      // the columns of the root, then those of `source`
  bool is_one_to_one = true;  // each row of the root occurs exactly once
  bool may_repeat = false;    // a record may occur more than once
};

struct TracedColumns {
  std::set<size_t> explained;  // the values whose records are wanted; if empty, the records that make the row exist
  std::set<size_t> computed;   // the columns that the caller reads; the others may be NULL
};

// Adds to `notes` in which ways the records may differ from what a reader expects.
Result<std::vector<RecordPath>> record_paths(const streams::PlanPtr& plan, const TracedColumns& columns,
                                             std::set<std::string>& notes);

}  // namespace weir::sql
