#include "weir/shell/commands.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/command/text_width.h"

namespace weir::shell {
namespace {

constexpr CommandRow kRows[] = {
    {"\\d", "[NAME]", "sources, views and alerts; the columns of one"},
    {"\\dt", "", "sources and tables"},
    {"\\dv", "", "views"},
    {"\\x", "", "one column a line, or tables again"},
    {"\\timing", "", "how long each statement took, or no longer"},
    {"\\g", "", "runs the statement, as a semicolon does; \\gx one column a line"},
    {"\\gx", "", ""},
    {"\\r", "", "forgets the unfinished statement, as Ctrl-C does"},
    {"\\i", "FILE", "runs the statements of a file"},
    {"\\l", "", "where this is"},
    {"\\?", "", "this list"},
    {"\\q", "", "leaves, as Ctrl-D does"},
};

// What psql has beyond it, and what does the same here.
struct PsqlAlternative {
  std::string_view name;
  std::string_view what;
};
constexpr PsqlAlternative kPsqlAlternatives[] = {
    {"\\!", "leave with \\q, or stop with Ctrl-Z and come back with fg"},
    {"\\a", "weir sql --format tabs leaves the lines out"},
    {"\\c", "weir sql --server HOST:PORT asks another server"},
    {"\\connect", "weir sql --server HOST:PORT asks another server"},
    {"\\conninfo", "\\l says where this is"},
    {"\\copy", "weir sql --format csv -c 'SELECT ...' > FILE writes rows, weir produce TOPIC FILE reads them"},
    {"\\df", "docs/sql.md lists the functions"},
    {"\\du", "there are no users yet"},
    {"\\e", "Up brings the last statement back, with all its lines"},
    {"\\h", "docs/sql.md has the statements; TAB completes them"},
    {"\\help", "docs/sql.md has the statements; TAB completes them"},
    {"\\o", "weir sql -c 'SELECT ...' > FILE writes rows"},
    {"\\pset", "\\x turns tables, weir sql --format has the other forms"},
    {"\\set", "there are no variables"},
    {"\\watch", "a page of weir shows a view live: http://localhost:8080"},
};

}  // namespace

std::span<const CommandRow> command_rows() { return kRows; }

std::string command_help() {
  std::string text;
  for (const CommandRow& row : kRows) {
    if (*row.what != '\0') text += fmt::format("  {:<12} {}\n", fmt::format("{} {}", row.name, row.argument), row.what);
  }
  return text + R"(
Statements end with a semicolon. A line that begins with a blank is not remembered.
TAB completes, Up brings back, Ctrl-R searches, Ctrl-C stops a query or drops the line.
)";
}

std::string unknown_command(std::string_view name) {
  const auto found = std::ranges::find(kPsqlAlternatives, name, &PsqlAlternative::name);
  return fmt::format("there is no {} here\n{}", command::printable(name),
                     found == std::end(kPsqlAlternatives) ? "\\? lists what there is" : found->what);
}

}  // namespace weir::shell
