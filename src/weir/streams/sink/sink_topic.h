// Looks up the topic of a sink, and detects that it was recreated.
#pragma once

#include <optional>

#include "weir/client/cluster.h"
#include "weir/streams/sink/sink_definition.h"

namespace weir::streams {

// `known` is the topic ID when the sink first wrote to it. Errors: kInvalidArgument, with the fix, if the ID has changed.
runtime::Task<Result<client::TopicPtr>> lookup_sink_topic(client::Cluster& cluster, const SinkDefinition& sink,
                                                          std::optional<Uuid> known, client::Patience patience);

}  // namespace weir::streams
