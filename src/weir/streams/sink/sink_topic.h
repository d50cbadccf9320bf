// The topic that a sink writes to.
#pragma once

#include <optional>

#include "weir/client/cluster.h"
#include "weir/streams/sink/sink_definition.h"

namespace weir::streams {

// `known`: its id when the sink wrote there first. Errors: kInvalidArgument when it is another one, with what the person can do.
runtime::Task<Result<client::TopicPtr>> topic_of_sink(client::Cluster& cluster, const SinkDefinition& sink,
                                                      std::optional<Uuid> known, client::Patience patience);

}  // namespace weir::streams
