// The definition of a command: its help page, options and action. Each command has its own file.
//
//   void declare_check(OptionList& options, CheckArgs& args) { options.number("--events", args.events); }
//   int check(const CheckArgs& args);
//
//   extern constinit const Command kCheckCommand{"demo check", kCheckPage, &action<declare_check, check>};
//
// In a page, the line "  {connection options}" stands for -b, --command-config and --data-dir, and "  {credential options}" for
// the last two.
//
// cli/command_list.cc lists all commands. Argument parsing, usage errors and shell completion use that list.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "weir/command/exit_code.h"
#include "weir/command/option_list.h"

namespace weir::command {

struct Command {
  const char* path;       // such as "demo check", which must follow "demo" in the list; "" is the root command
  std::string_view page;  // the output of --help
  std::function<int()> (*declare)(OptionList& options);  // null if the command only has subcommands
};

// Declares the options in a new `Args`, which lives as long as the returned action.
template <typename Args, typename Run>
std::function<int()> bind_options(OptionList& options, void (*declare)(OptionList&, Args&), Run run) {
  const auto args = std::make_shared<Args>();
  declare(options, *args);
  return [args, run] { return run(*args); };
}

// A value for Command::declare. `kRun` takes the parsed arguments and returns the exit code. See also with_cluster().
template <auto kDeclare, auto kRun>
std::function<int()> action(OptionList& options) {
  return bind_options(options, kDeclare, kRun);
}

// The same for a command without options.
template <auto kRun>
std::function<int()> action(OptionList& /*options*/) {
  return kRun;
}

}  // namespace weir::command
