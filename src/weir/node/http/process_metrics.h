// Process-level metrics for /metrics: CPU, memory, file descriptors and the event loop.
#pragma once

#include <string>

#include "weir/node/options.h"

namespace weir::node {

void add_process_metrics(std::string& text, const ProcessStats& stats);

}  // namespace weir::node
