#include "weir/sql/binder/options/source_table_options.h"

#include <algorithm>
#include <optional>

#include <fmt/core.h>

#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/parser/token_stream.h"
#include "weir/streams/connector_options.h"

namespace weir::sql {
namespace {

// The column of each table in "orders.at, prices.since". Returns nullopt if the list is malformed or repeats a table.
std::optional<std::map<std::string, std::string>> parse_table_columns(const std::string& list) {
  const SourceText text(list);
  TokenStream in(text);
  std::map<std::string, std::string> columns;
  do {
    const Result<Identifier> table = in.expect_name("a table");
    if (!table || !in.take_symbol(".")) return std::nullopt;
    const Result<Identifier> column = in.expect_name("a column");
    if (!column || !columns.emplace(table->text, column->text).second) return std::nullopt;
  } while (in.take_symbol(","));
  if (in.peek().kind != TokenKind::kEnd) return std::nullopt;
  return columns;
}

}  // namespace

Result<SourceTableClauses> bind_source_table_options(const SourceText& text, Span at, const streams::ConnectorOptions& options,
                                                     const Resolution& tables) {
  SourceTableClauses clauses;
  const streams::ConnectorOption* listed = nullptr;
  std::string delay;
  for (const streams::ConnectorOption& option : options.others) {
    if (option.name == "watermark_columns") listed = &option;
    if (option.name == "watermark_delay") delay = " - INTERVAL " + print_string(option.value);
    if (option.name == kIdleTimeoutOption || option.name == "late_topic")
      clauses.options += fmt::format(", {} = {}", option.name, print_string(option.value));
  }
  if (listed == nullptr) {
    if (delay.empty()) return clauses;
    return text.error_at(at, SqlState::kInvalidParameterValue, "parameter \"watermark_delay\" requires watermark_columns");
  }
  const auto invalid = [&](std::string_view hint) {
    return text.error_at(at, SqlState::kInvalidParameterValue,
                         fmt::format("invalid value for parameter \"{}\": \"{}\"", listed->name, listed->value), hint);
  };
  const auto columns = parse_table_columns(listed->value);
  if (!columns) return invalid("expected a list such as 'orders.placed_at, prices.since', with at most one column of each table");
  for (const auto& [table, column] : *columns) {
    if (std::ranges::count(tables.relations, table, &ResolvedRelation::name) == 0)
      return invalid(fmt::format("the source has no table \"{}\"", table));
    clauses.watermarks[table] = fmt::format(",\n  WATERMARK FOR {0} AS {0}{1}", print_quoted_name(column), delay);
  }
  return clauses;
}

}  // namespace weir::sql
