// Describes what an object reads and writes, and the work and memory of its dataflow. Performs no I/O.
#pragma once

#include <vector>

#include "weir/engine/object_status.h"
#include "weir/streams/step_statistics.h"

namespace weir::sql {
struct Object;
}

namespace weir::engine {

struct DataflowDefinition;

// Sets the names of the inputs and topics. They are empty if the object's definition is redacted.
void set_flow_names(ObjectFlow& flow, const sql::Object& object);
// Sets the figures of a dataflow whose job is open.
void set_flow_figures(ObjectFlow& flow, const DataflowDefinition& dataflow,
                      const std::vector<streams::StepStatistics>& statistics);

}  // namespace weir::engine
