// Writes the rows that a sink's target has rejected to its dead-letter topic.
#pragma once

#include <string>
#include <vector>

#include "weir/client/cluster.h"
#include "weir/connect/sink/sink_factory.h"

namespace weir::connect {

// Returns when all letters are durable.
runtime::Task<Result<void>> write_dead_letters(runtime::Executor* executor, client::Cluster* cluster, std::string topic,
                                               const SinkRows* sink, const columnar::Batch* rows,
                                               std::vector<RejectedRow> rejected, client::Patience patience);

}  // namespace weir::connect
