// Describes what an object reads and writes, and the work and memory of its dataflow. Performs no I/O.
#pragma once

#include <string_view>

#include "weir/engine/engine.h"

namespace weir::sql {
struct Object;
}

namespace weir::engine {

class RunningJob;

// Sets the names of the inputs and topics. They are empty if the object's definition is redacted.
void set_flow_names(ObjectFlow& flow, const sql::Object& object);
// Sets the figures of the dataflow `name`, if the job is open and has it.
void set_flow_figures(ObjectFlow& flow, const RunningJob& job, std::string_view name);

}  // namespace weir::engine
