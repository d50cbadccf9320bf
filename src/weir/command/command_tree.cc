#include "weir/command/command_tree.h"

#include <algorithm>

namespace weir::command {
namespace {

constexpr std::string_view kBootstrapHelp = "  -b, --bootstrap-server LIST host:port[,host:port...] (default localhost:9092)\n";
constexpr std::string_view kCredentialHelp =
    "  --command-config FILE       client.properties file with credentials and TLS settings\n"
    "  --data-dir DIR              connect as the owner of the local node that uses this data directory\n";

std::string expand_page(std::string page) {
  const auto expand = [&](std::string_view line, std::string_view options) {
    if (const size_t at = page.find(line); at != std::string::npos) page.replace(at, line.size(), options);
  };
  expand("  {connection options}\n", std::string(kBootstrapHelp).append(kCredentialHelp));
  expand("  {credential options}\n", kCredentialHelp);
  return page;
}

// --help prints the command's own page instead of CLI11's.
void set_page(CLI::App& app, std::string_view page) {
  app.formatter_fn([page](const CLI::App*, std::string, CLI::AppFormatMode) { return expand_page(std::string(page)); });
}

}  // namespace

CommandTree::CommandTree(std::span<const Command> commands, int64_t started_ns) {
  set_page(root_, commands.front().page);
  root_.require_subcommand(1);
  root_.add_flag("--version,-V");
  for (const Command& command : commands.subspan(1)) add(command, started_ns);
}

void CommandTree::add(const Command& command, int64_t started_ns) {
  std::string_view name = command.path;
  CLI::App* parent = &root_;
  for (size_t space = name.find(' '); space != std::string_view::npos; space = name.find(' ')) {
    parent = parent->get_subcommand(std::string(name.substr(0, space)));
    name.remove_prefix(space + 1);
  }
  CLI::App* const app = parent->add_subcommand(std::string(name));
  set_page(*app, command.page);
  app->fallthrough(false);
  if (command.declare == nullptr) {
    app->require_subcommand(1);
    return;
  }
  OptionList options(*app, started_ns);
  actions_.emplace_back(app, command.declare(options));
}

int CommandTree::run() const {
  // A command with subcommands may also have its own action.
  const auto typed =
      std::ranges::find(actions_, &selected_command(root_), &std::pair<const CLI::App*, std::function<int()>>::first);
  return typed == actions_.end() ? kUsage : typed->second();
}

std::string command_path(const CLI::App* app) {
  std::string path = app->get_name();
  for (const CLI::App* up = app->get_parent(); up != nullptr; up = up->get_parent()) path.insert(0, up->get_name() + " ");
  return path;
}

const CLI::App& selected_command(const CLI::App& app) {
  const std::vector<CLI::App*> chosen = app.get_subcommands();
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): a command is never a temporary
  return chosen.empty() ? app : selected_command(*chosen.front());
}

std::vector<std::string> command_names(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::App* one : app.get_subcommands([](const CLI::App*) { return true; })) {
    if (!one->get_name().empty() && !one->get_name().starts_with('_')) names.push_back(one->get_name());
  }
  return names;
}

std::vector<std::string> option_names(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::Option* one : app.get_options([](const CLI::Option*) { return true; })) {
    if (!one->get_lnames().empty()) names.push_back("--" + one->get_lnames().front());
    for (const std::string& name : one->get_snames()) names.push_back("-" + name);
  }
  return names;
}

}  // namespace weir::command
