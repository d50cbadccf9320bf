#include "weir/shell/commands.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/command/text_width.h"

namespace weir::shell {
namespace {

constexpr CommandRow kRows[] = {
    {"\\d", "[NAME]", "list sources, views and alerts, or the columns of NAME"},
    {"\\dt", "", "list sources and tables"},
    {"\\dv", "", "list views"},
    {"\\x", "", "toggle expanded display (one column per line)"},
    {"\\timing", "", "toggle timing of statements"},
    {"\\g", "", "run the statement, like a semicolon; \\gx uses expanded display"},
    {"\\gx", "", ""},
    {"\\r", "", "discard the current statement, like Ctrl-C"},
    {"\\i", "FILE", "run the statements in a file"},
    {"\\l", "", "show the server address"},
    {"\\?", "", "show this help"},
    {"\\q", "", "quit, like Ctrl-D"},
};

// Unsupported psql commands and their alternatives.
struct PsqlAlternative {
  std::string_view name;
  std::string_view description;
};
constexpr PsqlAlternative kPsqlAlternatives[] = {
    {"\\!", "quit with \\q, or suspend with Ctrl-Z and resume with fg"},
    {"\\a", "use weir sql --format tabs for unaligned output"},
    {"\\c", "use weir sql --server HOST:PORT to connect to another server"},
    {"\\connect", "use weir sql --server HOST:PORT to connect to another server"},
    {"\\conninfo", "use \\l to show the server address"},
    {"\\copy", "export with weir sql --format csv -c 'SELECT ...' > FILE; import with weir produce TOPIC FILE"},
    {"\\df", "see docs/sql-functions.md for the list of functions"},
    {"\\du", "use weir user list to list users"},
    {"\\e", "press Up to edit the previous statement, with all its lines"},
    {"\\h", "see docs/sql.md for the syntax; press Tab to complete keywords"},
    {"\\help", "see docs/sql.md for the syntax; press Tab to complete keywords"},
    {"\\o", "use weir sql -c 'SELECT ...' > FILE to write results to a file"},
    {"\\pset", "use \\x for expanded display, or weir sql --format for other formats"},
    {"\\set", "variables are not supported"},
    {"\\watch", "the web console shows live views: http://localhost:8080"},
};

}  // namespace

std::span<const CommandRow> command_rows() { return kRows; }

std::string command_help() {
  std::string text;
  for (const CommandRow& row : kRows) {
    if (*row.description != '\0')
      text += fmt::format("  {:<12} {}\n", fmt::format("{} {}", row.name, row.argument), row.description);
  }
  return text + R"(
Statements end with a semicolon. A line that starts with a space is not saved in the history.
Tab completes, Up recalls, Ctrl-R searches the history, and Ctrl-C cancels a query or discards the line.
)";
}

std::string unknown_command(std::string_view name) {
  const auto found = std::ranges::find(kPsqlAlternatives, name, &PsqlAlternative::name);
  return fmt::format("unsupported command {}\n{}", command::printable(name),
                     found == std::end(kPsqlAlternatives) ? "type \\? for a list of commands" : found->description);
}

}  // namespace weir::shell
