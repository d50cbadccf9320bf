// The backslash commands.
#include <cstdio>

#include <fmt/format.h>

#include "weir/command/report.h"
#include "weir/shell/commands.h"
#include "weir/shell/shell.h"

namespace weir::shell {

Shell::Outcome Shell::run_command(Input& input, const std::string& name, const std::string& argument) {
  const size_t end = input.begin + input.scan.position();  // end of the preceding statement
  if (name == "\\q") return Outcome::kQuit;
  if (name == "\\r") {
    discard_up_to(input, end);
    return Outcome::kDone;
  }
  if (name == "\\g" || name == "\\gx") {
    if (!input.scan.has_content())
      return report_error(fmt::format("{} must follow a statement, in place of its semicolon", name));
    const Format format = printer_.format();
    if (name == "\\gx") printer_.set_format(Format::kExpanded);
    const Outcome outcome = run_up_to(input, end);
    printer_.set_format(format);
    return outcome;
  }
  if (name == "\\x") {
    if (printer_.format() != Format::kExpanded && printer_.format() != Format::kTable)
      return Outcome::kDone;  // machine-readable formats
    const bool is_expanded = argument.empty() ? printer_.format() != Format::kExpanded : argument == "on";
    printer_.set_format(is_expanded ? Format::kExpanded : Format::kTable);
    if (is_interactive_) command::report_hint(is_expanded ? "Expanded display is on." : "Expanded display is off.");
    return Outcome::kDone;
  }
  if (name == "\\timing") {
    is_timing_enabled_ = argument.empty() ? !is_timing_enabled_ : argument == "on";
    if (is_interactive_) command::report_hint(is_timing_enabled_ ? "Timing is on." : "Timing is off.");
    return Outcome::kDone;
  }
  if (name == "\\?") {
    std::fputs(command_help().c_str(), stdout);
    return Outcome::kDone;
  }
  if (name == "\\l") {
    fmt::print("{}: Weir has a single database; use \\d to list its objects\n", client_.connection().server().text());
    return Outcome::kDone;
  }
  if (name == "\\i") return argument.empty() ? report_error("\\i requires a file name") : run_file(argument);
  if (name == "\\d" && !argument.empty()) return list_columns(argument);
  if (name == "\\d" || name == "\\dt" || name == "\\dv") return list_relations(name);
  return report_error(unknown_command(name));
}

Shell::Outcome Shell::list_relations(std::string_view command) {
  const Result<std::vector<Relation>> relations = fetch_relations(client_);
  if (!relations) return report_error(relations.error().message());
  printer_.begin("");
  printer_.on_columns({{.name = "name"}, {.name = "type"}});
  for (const Relation& relation : *relations) {
    if (relation.schema == "weir") continue;  // system views, which psql does not list either
    const bool is_view = relation.kind.find("view") != std::string::npos;
    const bool is_table = relation.kind.find("table") != std::string::npos || relation.kind == "source";
    if ((command == "\\dv" && !is_view) || (command == "\\dt" && !is_table)) continue;
    const std::string name = qualified_name(relation);
    const Cell cells[] = {name, relation.kind};
    printer_.on_row(cells);
  }
  printer_.on_command_complete("SHOW");
  return Outcome::kDone;
}

Shell::Outcome Shell::list_columns(const std::string& name) {
  const Result<std::vector<ColumnName>> columns = fetch_columns(client_, name);
  if (!columns) return report_error(columns.error().message());
  printer_.begin("");
  printer_.on_columns({{.name = "column"}, {.name = "type"}});
  for (const ColumnName& column : *columns) {
    const Cell cells[] = {column.name, column.type};
    printer_.on_row(cells);
  }
  printer_.on_command_complete("DESCRIBE");
  return Outcome::kDone;
}

}  // namespace weir::shell
