// Separates new dataflows whose lookups would make an input of their job wait for itself (streams/job/input/lookup_order.h).
// Performs no I/O.
#pragma once

#include <cstdint>

#include "weir/engine/catalog/objects.h"

namespace weir::engine {

// Moves each dataflow that closes such a cycle with earlier ones to a new job, with its readers. Jobs below `first_job` stay.
void separate_lookup_cycles(Objects& objects, uint64_t first_job);

}  // namespace weir::engine
