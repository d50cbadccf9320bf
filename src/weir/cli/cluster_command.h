// What each command that connects to a cluster needs, under the names that the commands use.
#pragma once

#include "weir/command/client_command.h"
#include "weir/command/command.h"

namespace weir::cli {

using command::ClientContext;
using command::ClusterArgs;
using command::Command;
using command::OptionList;
using command::run_client;
using runtime::Task;

}  // namespace weir::cli
