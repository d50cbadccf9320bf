// Looks up the topic of a sink, and detects that it was recreated.
#pragma once

#include <optional>

#include "weir/client/cluster.h"
#include "weir/streams/sink/sink_definition.h"

namespace weir::streams {

// `known` is the ID that the topic had when the sink first wrote to it. Errors: kInvalidArgument if the ID has changed; the
// message includes a hint on how to recover.
runtime::Task<Result<client::TopicPtr>> lookup_sink_topic(client::Cluster& cluster, const SinkDefinition& sink,
                                                          std::optional<Uuid> known, client::Patience patience);

}  // namespace weir::streams
