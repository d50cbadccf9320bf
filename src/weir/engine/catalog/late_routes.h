// Derives where the late records of each dataflow go. Performs no I/O.
#pragma once

namespace weir::engine {

struct Objects;

// Sets DataflowDefinition::late and ::traced_readers, and the late topics of their sources, from the current statements.
void plan_late_routes(Objects& objects);

}  // namespace weir::engine
