// Decides which dataflows keep their stored state after a DDL change, and which start in a new job. Pure.
//
// - A dataflow keeps its state if it computes the same rows as before. If necessary, it keeps its old plan too (PlanRecipe).
// - A dataflow is rebuilt together with any view that it reads in the same job. A dataflow that follows a view of another job
//   keeps its state and receives the difference, unless the columns or the key of that view change.
// - The new dataflows of one SQL text share a job. An alert recomputes the views of its own job and follows all others.
#pragma once

#include <vector>

#include "weir/engine/object_change.h"
#include "weir/engine/objects.h"
#include "weir/engine/visible_objects.h"

namespace weir::engine {

struct ChangePlan {
  Objects next;
  Names fresh;                        // dataflows that start without state
  std::vector<ObjectChange> changes;  // of the objects that the text names or affects
};

// `file`: the statements after the change. `stated`: the objects that the text creates or replaces.
// Errors: those of sql::prepare, for an object that the change makes invalid.
Result<ChangePlan> plan_change(const Objects& before, ObjectsFile file, const Names& defined, int64_t now_us);

}  // namespace weir::engine
