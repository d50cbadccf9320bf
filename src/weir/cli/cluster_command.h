// What each command that connects to a cluster needs, under the names that the commands use.
#pragma once

#include "weir/cli/any_command.h"
#include "weir/command/client_command.h"

namespace weir::cli {

using command::ClientContext;
using command::ClusterArgs;
using command::explain_topic_error;
using command::find_topic;
using command::OnInterrupt;
using command::run_client;
using command::with_cluster;

}  // namespace weir::cli
