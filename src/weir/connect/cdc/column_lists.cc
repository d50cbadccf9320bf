#include "weir/connect/cdc/column_lists.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/sql_state.h"

namespace weir::connect::cdc {
namespace {

std::vector<std::string> columns_listed_for(const std::string& relation, const std::vector<postgres::TableName>& option) {
  std::vector<std::string> names;
  for (const postgres::TableName& column : option) {
    if (column.schema == relation) names.push_back(column.name);
  }
  return names;
}

// 0 if there is none.
int64_t number_of_column(const std::vector<NumberedColumn>& columns, const std::string& name) {
  const auto found = std::ranges::find(columns, name, &NumberedColumn::name);
  return found == columns.end() ? 0 : found->number;
}

Result<void> check_included_column(const ListedTable& listed, const CapturedTable& table, const std::string& name) {
  const NumberedColumn* const excluded = find_column(table.excluded, number_of_column(table.stored_columns, name));
  if (excluded == nullptr || excluded->name == name) return {};
  return formerly_excluded_column(listed.relation, name, excluded->name);
}

Result<void> reject_matched_copy(const CapturedTable& table, const std::vector<CapturedTable>& tables) {
  for (const CapturedTable& other : tables) {
    for (const NumberedColumn& column : other.excluded) {
      const NumberedColumn* const current = find_column(other.stored_columns, column.number);
      const std::string& name = current != nullptr && table.format.find(current->name) ? current->name : column.name;
      if (!table.format.find(name)) continue;
      return fail(
          SqlState::kObjectNotInPrerequisiteState,
          fmt::format("the new table {} matches a pattern and has a column {}, which is excluded from {}; give it a column "
                      "list, list it in exclude_tables, or name it in tables to capture all of it",
                      table.name.text(), name, other.name.text()));
    }
  }
  return {};
}

// For each column of a message with other names than the table's, whether it may be an excluded one.
std::vector<bool> possibly_excluded(const std::vector<RelationColumn>& columns, const CapturedTable& table) {
  std::vector<int64_t> numbers;  // according to the names
  for (const RelationColumn& column : columns) {
    const int64_t number = number_of_column(table.stored_columns, column.name);
    numbers.push_back(number != 0 ? number : number_of_column(table.excluded, column.name));
  }
  std::vector<int64_t> known = numbers;
  std::erase(known, 0);
  const auto trusted_end = std::ranges::is_sorted(known) ? std::ranges::find(numbers, 0) : numbers.begin();
  std::vector<bool> is_possible(columns.size());
  for (const NumberedColumn& excluded : table.excluded) {
    // Columns never move, so its index depends only on how many of the earlier ones had been dropped.
    const int64_t first =
        std::ranges::count_if(table.stored_columns, [&](const auto& one) { return one.number < excluded.number; });
    const int64_t end = std::min<int64_t>(excluded.number, std::ssize(columns));
    const auto named = std::find(numbers.begin(), trusted_end, excluded.number);
    const int64_t index = named - numbers.begin();
    if (named != trusted_end && index >= first && index < end) continue;
    for (int64_t i = first; i < end; ++i) is_possible[static_cast<size_t>(i)] = true;
  }
  return is_possible;
}

// Gives the columns of a table that has replaced another the former names of their namesakes, or no name if they are new.
std::vector<NumberedColumn> inherited_exclusions(const std::vector<NumberedColumn>& before, const ListedTable& listed,
                                                 const CapturedTable& table) {
  std::vector<NumberedColumn> inherited;
  for (const NumberedColumn& column : table.stored_columns) {
    for (const NumberedColumn& former : before) {
      if (std::ranges::contains(before, NumberedColumn{former.number, column.name}))
        inherited.push_back({column.number, former.name});
    }
    const bool is_new =
        listed.declared != nullptr && std::ranges::count(listed.declared->columns, column.name, &SourceTable::Column::name) == 0;
    if (is_new && !before.empty() && number_of_column(before, column.name) == 0) inherited.push_back({column.number, ""});
  }
  return inherited;
}

// Excludes the columns that have no name in `known`. A statement must decide about them.
Result<void> exclude_unconfirmed_columns(const std::vector<NumberedColumn>& known, const ListedTable& listed,
                                         CapturedTable& table) {
  for (const NumberedColumn& column : known) {
    if (!column.name.empty() || find_column(table.excluded, column.number) != nullptr) continue;
    table.excluded.push_back(column);
    const NumberedColumn* const current = find_column(table.stored_columns, column.number);
    if (listed.is_running || current == nullptr) continue;
    return unconfirmed_column(current->name);
  }
  return {};
}

}  // namespace

std::unexpected<Error> unconfirmed_column(const std::string& name) {
  return fail(SqlState::kObjectNotInPrerequisiteState,
              fmt::format("it was replaced, and its new column {} may have excluded values; use CREATE OR REPLACE SOURCE to "
                          "add that column to exclude_columns, or to list all columns to capture in the option columns",
                          name));
}

std::unexpected<Error> formerly_excluded_column(const std::string& relation, const std::string& name, const std::string& former) {
  return fail(SqlState::kUndefinedColumn,
              fmt::format("column {} was excluded as {}; to capture it, also list {}.{} in the option columns", name, former,
                          relation, former));
}

std::unexpected<Error> unknown_listed_column(std::string_view option, const postgres::TableName& column) {
  return fail(SqlState::kUndefinedColumn,
              fmt::format("{} names a column that does not exist: {}; write TABLE.COLUMN for one of the captured tables, and use "
                          "CREATE OR REPLACE SOURCE to correct an existing source",
                          option, column.text()));
}

Result<void> exclude_columns(const CaptureSettings& settings, const ListedTable& listed, const TableProgress* progress,
                             CapturedTable& table) {
  const std::vector<std::string> included = columns_listed_for(listed.relation, settings.columns);
  const std::vector<std::string> excluded = columns_listed_for(listed.relation, settings.excluded_columns);
  table.has_column_list = !included.empty() || !excluded.empty();
  const auto is_excluded = [&](const NumberedColumn& column) {
    return std::ranges::contains(excluded, column.name) || (!included.empty() && !std::ranges::contains(included, column.name));
  };
  std::vector<NumberedColumn> known;
  if (progress != nullptr)
    known = progress->excluded_from == table.oid ? progress->excluded : inherited_exclusions(progress->excluded, listed, table);
  known.insert(known.end(), table.stored_columns.begin(), table.stored_columns.end());
  std::vector<std::string> names = table.generated_columns;
  for (const NumberedColumn& column : known) {
    if (column.name.empty()) continue;
    // A column that was dropped may have been copied first, so a statement must confirm the list.
    const bool exists = find_column(table.stored_columns, column.number) != nullptr;
    if (exists || listed.is_running) names.push_back(column.name);
    if (is_excluded(column) && !std::ranges::contains(table.excluded, column)) table.excluded.push_back(column);
  }
  if (included.empty() && !excluded.empty()) WEIR_CHECK(exclude_unconfirmed_columns(known, listed, table));
  for (const std::string& name : excluded) {
    if (!std::ranges::contains(names, name)) return unknown_listed_column("exclude_columns", {listed.relation, name});
  }
  for (const std::string& name : included) {
    if (!listed.is_running && !std::ranges::contains(names, name))
      return unknown_listed_column("columns", {listed.relation, name});
    WEIR_CHECK(check_included_column(listed, table, name));
  }
  for (const NumberedColumn& column : known) {
    const bool is_remembered = find_column(table.excluded, column.number) != nullptr;
    WEIR_ASSERT(column.name.empty() || !is_excluded(column) || is_remembered, column.number);
  }
  return {};
}

Result<void> check_column_options(const CaptureSettings& settings, const std::vector<ListedTable>& listed,
                                  const std::vector<CapturedTable>& tables) {
  for (const auto& [option, columns] : {std::pair("columns", &settings.columns),
                                        {"exclude_columns", &settings.excluded_columns},
                                        {"text_columns", &settings.text_columns}}) {
    for (const postgres::TableName& column : *columns) {
      const auto found = std::ranges::find(listed, column.schema, &ListedTable::relation);
      if (found == listed.end()) return unknown_listed_column(option, column);
      const CapturedTable& table = tables[static_cast<size_t>(found - listed.begin())];
      if (columns == &settings.text_columns && !table.stop && !table.format.find(column.name))
        return unknown_listed_column(option, column);
    }
  }
  if (std::ranges::all_of(listed, [](const ListedTable& table) { return table.declared == nullptr; })) return {};
  for (size_t i = 0; i < tables.size(); ++i) {
    if (listed[i].declared == nullptr && !tables[i].has_column_list && !std::ranges::contains(settings.tables, listed[i].name))
      WEIR_CHECK(reject_matched_copy(tables[i], tables));
  }
  return {};
}

std::vector<size_t> writable_columns(const std::vector<RelationColumn>& columns, const CapturedTable& table) {
  std::vector<size_t> indexes;
  bool has_current_names = true;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (std::ranges::contains(table.generated_columns, columns[i].name)) continue;
    has_current_names = has_current_names && indexes.size() < table.stored_columns.size() &&
                        table.stored_columns[indexes.size()].name == columns[i].name;
    indexes.push_back(i);
  }
  if (!table.has_column_list) return indexes;
  const std::vector<bool> is_doubtful = has_current_names ? std::vector<bool>(columns.size()) : possibly_excluded(columns, table);
  std::erase_if(indexes, [&](size_t i) { return is_doubtful[i] || !table.format.find(columns[i].name); });
  return indexes;
}

std::vector<NumberedColumn> exclusions_to_store(const CapturedTable& table) {
  std::vector<NumberedColumn> columns = table.excluded;
  for (const NumberedColumn& column : table.stored_columns) {
    if (find_column(columns, column.number) != nullptr && !std::ranges::contains(columns, column)) columns.push_back(column);
  }
  return columns;
}

}  // namespace weir::connect::cdc
