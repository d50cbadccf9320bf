// The list of psql-style backslash commands, and the errors for unsupported ones.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace weir::shell {

struct CommandRow {
  const char* name;      // "\\d"
  const char* argument;  // "[NAME]"
  const char* description;
};
std::span<const CommandRow> command_rows();
std::string command_help();

// Returns the error for an unsupported command, with an alternative if one exists.
std::string unknown_command(std::string_view name);

}  // namespace weir::shell
