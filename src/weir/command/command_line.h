// Parses the command line and runs the selected command. A usage error prints a message and gives exit code 2.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "weir/command/command.h"

namespace weir::command {

// Runs the command selected by `words` (argv, including the program name) and returns its exit code. The first of `commands` is
// the root command. `started_ns` is CLOCK_MONOTONIC at the start of main.
int run_command_line(std::span<const Command> commands, std::vector<const char*> words, int64_t started_ns);

}  // namespace weir::command
