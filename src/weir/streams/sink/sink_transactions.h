// The transactions that a sink leaves open if it is dropped while its owner is down.
#pragma once

#include <string>

#include "weir/client/cluster.h"

namespace weir::streams {

// Aborts the open transactions of all sinks that write to `topic`. Otherwise they would block read_committed consumers until they
// time out. A sink that is still running only sends its transaction again. Errors are logged.
runtime::Task<void> abort_sink_transactions(client::Cluster* cluster, std::string topic, runtime::StopToken stop);

}  // namespace weir::streams
