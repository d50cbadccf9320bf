// A lookup or a write that was planned for all values of its parameters (sql/generic_plan.h).
//
// Owner: the plan cache of one session. Immutable.
#pragma once

#include "weir/engine/direct_read.h"
#include "weir/engine/request.h"

namespace weir::engine {

struct WritePlan;  // table/keyed_write.h

struct GenericPlan {
  std::shared_ptr<const DirectRead> read;  // either this or `write` is null
  std::shared_ptr<const WritePlan> write;
  std::vector<columnar::Type> parameters;
  columnar::Schema columns;
  uint64_t version = 0;  // of Privileges
  RequestPtr request;    // has only the caller, and the permissions that a suspended portal must keep
};
using GenericPlanPtr = std::shared_ptr<const GenericPlan>;

// One execution of the plan of a write. If the plan is outdated or does not suit the values, the engine plans the text instead.
struct PlannedWrite {
  GenericPlanPtr plan;
  std::vector<columnar::Value> parameters;  // followed by the value of now()
  bool was_used = false;                    // set by the engine
};

}  // namespace weir::engine
