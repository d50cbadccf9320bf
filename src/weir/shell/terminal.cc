// The interactive loop of the shell.
#include <cstdio>

#include <fmt/format.h>

#include "weir/command/report.h"
#include "weir/command/text_width.h"
#include "weir/shell/completion.h"
#include "weir/shell/shell.h"

namespace weir::shell {
namespace {

// Returns "Weir 0.1.0" for the version "15.4 (Weir 0.1.0)", and "PostgreSQL 15.4" for other servers.
std::string product_of(const Connection& connection) {
  const std::string version = connection.parameter("server_version");
  const size_t open = version.find("(Weir");
  const std::string name =
      open == std::string::npos ? "PostgreSQL " + version : version.substr(open + 1, version.find(')', open) - open - 1);
  return command::printable(name);
}

}  // namespace

Completions Shell::complete(const Input& input, std::string_view before, std::string_view after) {
  if (!relations_) {
    Result<std::vector<Relation>> fetched = fetch_relations(client_);
    if (fetched && functions_.empty()) functions_ = fetch_functions(client_).value_or(std::vector<std::string>());
    relations_ = std::move(fetched).value_or(std::vector<Relation>());
  }
  const std::string statement = input.text.substr(input.begin) + std::string(before);
  return completions_at(statement, after, *relations_, functions_);
}

void Shell::run_terminal(std::string history_file) {
  is_interactive_ = true;
  Input input;
  LineEditor editor(std::move(history_file),
                    [&](std::string_view before, std::string_view after) { return complete(input, before, after); });
  command::report_hint(fmt::format("{} at {}; type \\? for help, \\q to quit", product_of(client_.connection()),
                                   client_.connection().server().text()));
  std::string typed;  // input since the last complete statement
  for (Outcome outcome = Outcome::kDone; outcome != Outcome::kQuit;) {
    (void)Client::take_interrupt();  // discard a Ctrl-C that arrived after its query finished
    const bool is_new = !input.scan.has_content() && input.scan.open_delimiter() == '-';
    const LineEditor::Line line = editor.read(is_new ? "weir=> " : fmt::format("weir{}> ", input.scan.open_delimiter()));
    if (line.end == LineEditor::End::kEndOfFile) return;
    if (line.end == LineEditor::End::kInterrupt) {
      input = Input();
      typed.clear();
      continue;
    }
    typed += (typed.empty() ? "" : "\n") + line.text;
    input.text += line.text + "\n";
    outcome = run_complete_statements(input);
    input.text.erase(0, input.begin);
    input.begin = 0;
    input.pending = 0;
    if (input.scan.has_content() || input.scan.open_delimiter() != '-') continue;
    editor.add_to_history(typed);
    typed.clear();
    input = Input();
  }
}

}  // namespace weir::shell
