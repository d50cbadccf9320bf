// What is wrong with a line that was typed, in our words. Only for the files that read what was typed.
#pragma once

#include <string>

#include <CLI/CLI.hpp>

namespace weir::command {

// What was typed, the nearest right spelling, and where all are listed. `at` is the command that was typed.
std::string usage_error(const CLI::App& at, const CLI::ParseError& error);

}  // namespace weir::command
