// What /metrics tells of the process, whatever runs in it.
#pragma once

#include <string>

#include "weir/node/options.h"

namespace weir::node {

void add_process_metrics(std::string& text, const ProcessStats& stats);

}  // namespace weir::node
