// The part of catalog.h that matches the patterns of the option tables.
#include <algorithm>

#include <fmt/core.h>

#include "weir/connect/cdc/postgres/catalog.h"

namespace weir::connect::cdc {
namespace {

using postgres::TableName;

// The arguments are the conditions for the patterns and for the exclusions.
constexpr std::string_view kMatchingTablesQuery = R"(
SELECT nspname, relname, relpersistence = 'p' AND NOT relispartition
FROM pg_class JOIN pg_namespace s ON s.oid = relnamespace
WHERE relkind IN ('r', 'p') AND nspname !~ '^(pg_|information_schema$)' AND ({}) AND NOT ({})
ORDER BY nspname <> 'public', nspname, relname)";

std::string like_pattern_of(std::string_view pattern) {
  std::string like;
  for (const char c : pattern) {
    if (c == '%' || c == '_' || c == '\\') like += '\\';
    like += c == kWildcard ? '%' : c;
  }
  return postgres::quote_literal(like);
}

std::string matches_any_of(const std::vector<TableName>& patterns) {
  std::string condition = "false";
  for (const TableName& pattern : patterns)
    condition +=
        fmt::format(" OR nspname LIKE {} AND relname LIKE {}", like_pattern_of(pattern.schema), like_pattern_of(pattern.name));
  return condition;
}

}  // namespace

Task<Result<std::vector<TableName>>> select_tables(postgres::Connection* connection, const Settings* settings,
                                                   const std::vector<SourceTable>* declared) {
  std::vector<TableName> selected = settings->tables;
  if (settings->table_patterns.empty()) co_return selected;
  WEIR_CO_TRY(const postgres::QueryResult matches,
              co_await connection->query(fmt::format(kMatchingTablesQuery, matches_any_of(settings->table_patterns),
                                                     matches_any_of(settings->excluded_tables))));
  for (size_t row = 0; row < matches.rows.size(); ++row) {
    TableName name{std::string(matches.text(row, 0)), std::string(matches.text(row, 1))};
    // A captured table must not lose its topic because it is unlogged for a while.
    const bool is_wanted =
        matches.text(row, 2) == "t" || std::ranges::count(*declared, topic_of(*settings, name), &SourceTable::topic) > 0;
    if (is_wanted && !std::ranges::contains(settings->tables, name)) selected.push_back(std::move(name));
  }
  co_return selected;
}

}  // namespace weir::connect::cdc
