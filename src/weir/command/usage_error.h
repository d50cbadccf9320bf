// Turns CLI11's parse errors into Weir's usage messages. Internal to argument parsing.
#pragma once

#include <string>

#include <CLI/CLI.hpp>

namespace weir::command {

// Returns the error, the closest valid spelling if there is one, and a hint to use --help. `at` is the parsed command.
std::string usage_error(const CLI::App& at, const CLI::ParseError& error);

}  // namespace weir::command
