// The definition of a command: its help page, options and action. Each command has its own file.
//
//   std::function<int()> declare_check(OptionList& options) {
//     const auto args = std::make_shared<CheckArgs>();
//     options.number("--events", args->events);
//     return [args] { return check(*args); };
//   }
//
//   extern constinit const Command kCheckCommand{"demo check", kCheckPage, &declare_check};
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
  const char* alias = nullptr;                           // a former last word of `path`; accepted, but not shown or suggested
};

}  // namespace weir::command
