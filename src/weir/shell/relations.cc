#include "weir/shell/relations.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/postgres/quote.h"

namespace weir::shell {
namespace {

using Rows = std::vector<std::vector<std::string>>;

// Ctrl-C does not raise a signal during completion, so these queries need a timeout.
constexpr Duration kCatalogTimeout = 5s;

Result<Rows> fetch_rows(Client& client, std::string sql) {
  RowCollector handler;
  WEIR_CHECK(client.execute(std::move(sql), true, handler, kCatalogTimeout));
  if (!handler.error.empty()) return fail(ErrorCode::kInvalidRequest, std::move(handler.error));
  return std::move(handler.rows);
}

constexpr std::string_view kTables =
    "SELECT table_schema, table_name, table_type FROM information_schema.tables "
    "WHERE table_schema <> 'pg_catalog' AND table_schema <> 'information_schema' ORDER BY 1, 2";
constexpr std::string_view kColumns =
    "SELECT table_schema, table_name, column_name, data_type FROM information_schema.columns "
    "WHERE table_schema <> 'pg_catalog' AND table_schema <> 'information_schema' ORDER BY 1, 2, ordinal_position";

Result<std::vector<Relation>> relations_of_schema(Client& client) {
  WEIR_TRY(const Rows tables, fetch_rows(client, std::string(kTables)));
  WEIR_TRY(const Rows columns, fetch_rows(client, std::string(kColumns)));
  std::vector<Relation> relations;
  std::map<std::pair<std::string, std::string>, size_t> places;
  for (const std::vector<std::string>& row : tables) {
    places.emplace(std::pair(row[0], row[1]), relations.size());
    const std::string kind = ascii_lower(row[2]);
    relations.push_back({.schema = row[0] == "public" ? "" : row[0],
                         .name = row[1],
                         .kind = kind == "base table" ? "table" : kind,
                         .columns = {}});
  }
  for (const std::vector<std::string>& row : columns) {
    const auto found = places.find(std::pair(row[0], row[1]));
    if (found != places.end()) relations[found->second].columns.push_back({row[2], row[3]});
  }
  return relations;
}

// The fallback for a Weir version without information_schema.
Result<std::vector<Relation>> relations_by_show(Client& client) {
  constexpr std::pair<std::string_view, std::string_view> kKinds[] = {
      {"SOURCES", "source"}, {"MATERIALIZED VIEWS", "materialized view"}, {"VIEWS", "view"}, {"ALERTS", "alert"}};
  std::vector<Relation> relations;
  for (const auto& [many, one] : kKinds) {
    WEIR_TRY(const Rows names, fetch_rows(client, fmt::format("SHOW {}", many)));
    for (const std::vector<std::string>& row : names) {
      // SHOW VIEWS also lists materialized views.
      if (std::ranges::find(relations, row[0], &Relation::name) != relations.end()) continue;
      Relation relation{.schema = "", .name = row[0], .kind = std::string(one), .columns = {}};
      if (one != "alert") relation.columns = fetch_columns(client, sql_name(row[0])).value_or(std::vector<ColumnName>());
      relations.push_back(std::move(relation));
    }
  }
  return relations;
}

}  // namespace

void RowCollector::on_row(std::span<const Cell> row) {
  std::vector<std::string> texts;
  for (const Cell& cell : row) texts.emplace_back(cell.value_or(""));
  rows.push_back(std::move(texts));
}

void RowCollector::on_message(const ServerMessage& message) {
  if (message.is_error()) error = format_message(message, "");
}

Result<std::vector<Relation>> fetch_relations(Client& client) {
  Result<std::vector<Relation>> relations = relations_of_schema(client);
  if (relations || relations.error().code() != ErrorCode::kInvalidRequest) return relations;
  return relations_by_show(client);
}

Result<std::vector<ColumnName>> fetch_columns(Client& client, const std::string& name) {
  std::vector<ColumnName> columns;
  WEIR_TRY(const Rows rows, fetch_rows(client, "DESCRIBE " + name));
  for (const std::vector<std::string>& row : rows) {
    const size_t blank = std::min(row[0].find(' '), row[0].size());
    columns.push_back({row[0].substr(0, blank), row.size() > 1 ? row[1] : row[0].substr(std::min(blank + 1, row[0].size()))});
  }
  return columns;
}

Result<std::vector<std::string>> fetch_functions(Client& client) {
  WEIR_TRY(const Rows rows,
           fetch_rows(client, "SELECT proname, max(pronargs) FROM pg_catalog.pg_proc WHERE prosrc <> '' GROUP BY 1"));
  std::vector<std::string> functions;
  for (const std::vector<std::string>& row : rows) functions.push_back(row[0] + (row[1] == "0" ? "()" : "("));
  return functions;
}

std::string sql_name(std::string_view name) {
  const auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_'; };
  const bool begins_well = !name.empty() && !(name[0] >= '0' && name[0] <= '9');
  if (begins_well && std::ranges::all_of(name, is_plain)) return std::string(name);
  return postgres::quote_identifier(name);
}

std::string qualified_name(const Relation& relation) {
  if (relation.schema.empty()) return sql_name(relation.name);
  const bool is_topic = relation.schema == "topics";
  for (std::string_view rest = relation.name; is_topic;) {
    const std::string_view part = rest.substr(0, rest.find('.'));
    if (sql_name(part) != part) break;
    if (part.size() == rest.size()) return fmt::format("{}.{}", relation.schema, relation.name);
    rest.remove_prefix(part.size() + 1);
  }
  return fmt::format("{}.{}", sql_name(relation.schema), sql_name(relation.name));
}

}  // namespace weir::shell
