// Finds the state of a materialized view, a sink or an alert that grows without bound, for EXPLAIN and for the messages of
// CREATE. No I/O.
#pragma once

#include <string>

#include "weir/sql/catalog.h"
#include "weir/streams/step_method.h"

namespace weir::sql {

// How the number of rows in the result of the physical plan `plan` grows while records arrive.
streams::StepState::Growth result_growth_of(const streams::PlanNode& plan, const Catalog& catalog);

// At most one of the two is set. It names the step that grows fastest, and a remedy.
struct GrowthMessage {
  std::string warning = {};  // the state grows with every record
  std::string notice = {};   // the state grows with every new key
};
GrowthMessage growth_message_of(const Object& object, const Catalog& catalog);

}  // namespace weir::sql
