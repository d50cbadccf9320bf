// The transactional IDs of sinks, and the transactions that a sink leaves open if it is dropped while its owner is down.
#pragma once

#include <string>
#include <string_view>

#include "weir/client/cluster.h"

namespace weir::streams {

// `writer` is random and stored in the sink's state, so the ID is the same on every node and differs between groups.
std::string sink_transactional_id(std::string_view sink, Uuid writer);

// Aborts the open transactions of all sinks that write to `topic`. Otherwise they would block read_committed consumers until they
// time out. A sink that is still running only sends its transaction again. Errors are logged.
runtime::Task<void> abort_sink_transactions(client::Cluster* cluster, std::string topic, runtime::StopToken stop);

}  // namespace weir::streams
