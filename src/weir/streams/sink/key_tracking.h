// Decides whether a sink keeps a list of the keys in its topic (sink_keys.h). Pure.
#pragma once

#include "weir/streams/sink/sink_definition.h"

namespace weir::streams {

// False if the watermark discards the state of keys that stay in the topic, because only the list would grow without bound.
bool should_track_keys(const SinkDefinition& sink);

}  // namespace weir::streams
