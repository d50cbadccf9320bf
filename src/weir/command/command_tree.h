// The commands as a tree of CLI11 apps. Internal to argument parsing and completion.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "weir/command/command.h"

namespace weir::command {

class CommandTree {
 public:
  // The first of `commands` is the root command.
  CommandTree(std::span<const Command> commands, int64_t started_ns);

  CLI::App& root() { return root_; }
  // Runs the parsed command and returns its exit code.
  int run() const;

 private:
  void add(const Command& command, int64_t started_ns);

  CLI::App root_{"", "weir"};
  std::vector<std::pair<const CLI::App*, std::function<int()>>> actions_;
};

// Returns the full command name, such as "weir topic list".
std::string command_path(const CLI::App* app);
// Returns the deepest subcommand that was parsed.
const CLI::App& selected_command(const CLI::App& app);
// Returns the names of the app's subcommands, or of its options including the leading dashes.
std::vector<std::string> command_names(const CLI::App& app);
std::vector<std::string> option_names(const CLI::App& app);

}  // namespace weir::command
