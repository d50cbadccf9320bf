// What the benchmarks need of a command, under the names that they use.
#pragma once

#include "weir/codec/json.h"
#include "weir/command/client_command.h"
#include "weir/command/command.h"
#include "weir/command/progress.h"
#include "weir/command/report.h"

namespace weir::bench {

using codec::json_string;
using command::ClientContext;
using command::ClusterArgs;
using command::Command;
using command::OnInterrupt;
using command::OptionList;
using command::Progress;
using command::report;
using command::with_cluster;

}  // namespace weir::bench
