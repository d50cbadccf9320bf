#include "weir/command/command_line.h"

#include <cstdio>

#include "weir/command/command_tree.h"
#include "weir/command/complete.h"
#include "weir/command/output.h"
#include "weir/command/report.h"
#include "weir/command/usage_error.h"

namespace weir::command {
namespace {

int run_words(std::span<const Command> commands, std::vector<const char*> words, int64_t started_ns) {
  if (words.size() == 1) {
    std::fputs(std::string(commands.front().page).c_str(), stderr);
    return kUsage;
  }
  const std::string_view first = words[1];
  if (first == "--version" || first == "-V") return run_words(commands, {words[0], "version"}, started_ns);
  if (first == "help") {  // "weir help topic create" means "weir topic create --help"
    words.erase(words.begin() + 1);
    words.push_back("--help");
    return run_words(commands, std::move(words), started_ns);
  }
  CommandTree tree(commands, started_ns);
  if (first == "__complete") return print_completions(tree.root(), {words.begin() + 2, words.end()});
  try {
    tree.root().parse(static_cast<int>(words.size()), words.data());
  } catch (const CLI::CallForHelp&) {
    std::fputs(selected_command(tree.root()).help().c_str(), stdout);
    return kDone;
  } catch (const CLI::ParseError& error) {
    report(usage_error(selected_command(tree.root()), error));
    return kUsage;
  }
  return tree.run();
}

}  // namespace

int run_command_line(std::span<const Command> commands, std::vector<const char*> words, int64_t started_ns) {
  watch_output();
  return checked_exit_code(run_words(commands, std::move(words), started_ns));
}

}  // namespace weir::command
