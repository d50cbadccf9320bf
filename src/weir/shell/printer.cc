#include "weir/shell/printer.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include <fmt/format.h>

#include "weir/base/utf8.h"
#include "weir/command/json_text.h"
#include "weir/command/report.h"
#include "weir/command/table.h"
#include "weir/command/terminal_output.h"
#include "weir/command/text_width.h"
#include "weir/shell/statement_scan.h"

namespace weir::shell {
namespace {

void print(std::string_view text) { std::fwrite(text.data(), 1, text.size(), stdout); }

// Escapes a value as in COPY's text format. NULL is \N.
std::string tabs_value(const Cell& cell) {
  if (!cell) return "\\N";
  std::string out;
  for (const char c : *cell) {
    switch (c) {
      case '\\': out += "\\\\"; break;
      case '\t': out += "\\t"; break;
      case '\n': out += "\\n"; break;
      case '\r': out += "\\r"; break;
      default: out += c;
    }
  }
  return out;
}

// NULL is an empty field, and the empty string is quoted.
std::string csv_value(const Cell& cell) {
  if (!cell) return "";
  if (!cell->empty() && cell->find_first_of(",\"\r\n") == std::string_view::npos) return std::string(*cell);
  std::string out = "\"";
  for (const char c : *cell) out += c == '"' ? "\"\"" : std::string(1, c);
  return out + '"';
}

// Infinity and money values are numeric in PostgreSQL, but are not JSON numbers.
bool is_json_number(std::string_view text) {
  return !text.empty() && (text[0] == '-' || (text[0] >= '0' && text[0] <= '9')) &&
         text.find_first_not_of("0123456789+-.eE") == std::string_view::npos;
}

std::string json_text_value(std::string_view text) {
  return command::json_string(is_utf8(text) ? std::string(text) : command::printable(text));
}

std::string json_value(const Column& column, const Cell& cell) {
  if (!cell) return "null";
  const ColumnKind kind = kind_of(column);
  if (kind == ColumnKind::kBoolean) return *cell == "t" ? "true" : "false";
  if (kind == ColumnKind::kNumber && is_json_number(*cell)) return std::string(*cell);
  if (kind != ColumnKind::kJson) return json_text_value(*cell);
  std::string json(*cell);
  std::ranges::replace_if(json, [](char c) { return c == '\n' || c == '\r'; }, ' ');  // only whitespace; strings use \n
  return json;
}

}  // namespace

std::optional<Format> parse_format(std::string_view name) {
  const auto found = std::ranges::find(kFormatNames, name);
  if (found == std::end(kFormatNames)) return std::nullopt;
  return static_cast<Format>(found - std::begin(kFormatNames));
}

std::string heading_text(Format format, std::span<const Column> columns) {
  std::string text;
  if (format != Format::kCsv) return text;
  for (const Column& column : columns) text += (text.empty() ? "" : ",") + csv_value(column.name);
  return text + "\n";
}

std::string row_text(Format format, std::span<const Column> columns, std::span<const Cell> row) {
  std::string text;
  for (size_t i = 0; i < row.size(); ++i) {
    switch (format) {
      case Format::kCsv: text += (i > 0 ? "," : "") + csv_value(row[i]); break;
      case Format::kJson:
        text += fmt::format("{}{}:{}", i > 0 ? "," : "", json_text_value(columns[i].name), json_value(columns[i], row[i]));
        break;
      default: text += (i > 0 ? "\t" : "") + tabs_value(row[i]);
    }
  }
  return format == Format::kJson ? fmt::format("{{{}}}\n", text) : text + "\n";
}

void Printer::begin(std::string_view sql) {
  sql_ = sql;
  has_failed_ = false;
  is_subscription_ = first_word(sql) == "subscribe";
  table_.reset();
}

void Printer::on_columns(std::vector<Column> columns) {
  columns_ = std::move(columns);
  if (!is_human_readable()) return print(command::text_for_output(heading_text(format_, columns_)));
  const TableStyle style{.width = is_subscription_ ? 0 : command::terminal_width(),  // later values may be longer
                         .is_expanded = format_ == Format::kExpanded,
                         .has_colour = ::isatty(STDOUT_FILENO) == 1 && std::getenv("NO_COLOR") == nullptr};
  table_.emplace(columns_, style);
}

void Printer::on_row(std::span<const Cell> row) {
  if (table_) return print(table_->add(row));
  std::string text = row_text(format_, columns_, row);
  print(format_ == Format::kJson ? command::json_for_output(std::move(text)) : command::text_for_output(std::move(text)));
}

void Printer::on_idle() {
  if (!is_subscription_) return;
  if (table_) print(table_->flush());
  std::fflush(stdout);
}

void Printer::on_command_complete(std::string_view tag) {
  if (table_) print(table_->end());
  // Machine-readable formats omit command tags like "CREATE VIEW".
  else if (columns_.empty() && is_human_readable())
    print(fmt::format("{}\n", command::printable(tag)));
  table_.reset();
  columns_.clear();
}

void Printer::on_message(const ServerMessage& message) {
  on_idle();
  std::fflush(stdout);
  const std::string text = format_message(message, sql_);
  if (message.severity == "WARNING") return command::report_warning(text);
  if (!message.is_error()) return command::report_hint(text);
  // Any rows printed before the error are incomplete, so omit the row count.
  table_.reset();
  columns_.clear();
  has_failed_ = true;
  command::report(error_prefix_ + text, true);
}

}  // namespace weir::shell
