// The list of all commands (command/command.h).
#pragma once

#include <span>

#include "weir/command/command.h"

namespace weir::cli {

using command::Command;

std::span<const Command> command_list();

}  // namespace weir::cli
