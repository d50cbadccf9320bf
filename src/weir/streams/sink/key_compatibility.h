// Tells from their definitions whether a sink can continue with the keys of the sink that it replaces.
#pragma once

#include "weir/streams/sink/sink_definition.h"

namespace weir::streams {

// Whether both write keys to the same topic, and spell them alike.
bool write_keys_to_one_topic(const SinkDefinition& a, const SinkDefinition& b);

}  // namespace weir::streams
