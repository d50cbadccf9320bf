#include "weir/connect/cdc/relations.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/connect/cdc/column_lists.h"
#include "weir/connect/cdc/completeness.h"
#include "weir/connect/cdc/row_counts.h"

namespace weir::connect::cdc {
namespace {

SourceTable relation_of(const CaptureSettings& settings, const std::string& name, const CapturedTable& table) {
  SourceTable relation{.name = name, .topic = topic_of(settings, table.name), .key = table.format.key};
  for (const RowFormat::Field& field : table.format.fields) relation.columns.push_back({field.column.name, field.type.type});
  if (table.is_keyless) {
    relation.key = {relation.columns.size()};
    relation.columns.push_back({std::string(kRowIdColumn), {.kind = columnar::TypeKind::kText}});
  }
  return relation;
}

}  // namespace

Result<std::vector<SourceTable>> relations_of(const CaptureSettings& settings, const std::vector<ListedTable>& listed,
                                              const std::vector<CapturedTable>& tables) {
  std::vector<SourceTable> relations;
  for (size_t i = 0; i < tables.size(); ++i) {
    const CapturedTable& table = tables[i];
    if (!table.stop) {
      relations.push_back(relation_of(settings, listed[i].relation, table));
    } else if (listed[i].declared != nullptr && !table.has_invalid_column_list) {
      relations.push_back(*listed[i].declared);
    } else {
      return fail(table.stop->sql_state(), fmt::format("cannot capture table {}{}: {}", table.name.text(),
                                                       std::ranges::contains(settings.tables, table.name)
                                                           ? ""
                                                           : ", which matches a pattern and is not in exclude_tables",
                                                       table.stop->message()));
    }
  }
  WEIR_CHECK(check_column_options(settings, listed, tables));
  return relations;
}

Result<std::vector<std::string>> compare_with_relation(const CaptureSettings& settings, const CapturedTable& table,
                                                       const SourceTable& relation) {
  const SourceTable current = relation_of(settings, relation.name, table);
  const std::string refresh = fmt::format("run ALTER SOURCE {} REFRESH", settings.source);
  const auto is_same_column = [&](size_t now, size_t before) {
    return current.columns[now].name == relation.columns[before].name;
  };
  if (!std::ranges::equal(current.key, relation.key, is_same_column))
    return fail(SqlState::kInvalidTableDefinition, "its key has changed; " + refresh);
  std::vector<std::string> warnings;
  const auto warn = [&](const std::string& column, const std::string& text) {
    warnings.push_back(fmt::format("column {} of table {} {}", column, table.name.text(), text));
  };
  for (const SourceTable::Column& column : relation.columns) {
    const auto now = std::ranges::find(current.columns, column.name, &SourceTable::Column::name);
    // Continuing would give the views NULL instead.
    if (now == current.columns.end())
      return fail(SqlState::kUndefinedColumn, fmt::format("column {} was dropped or renamed; {}", column.name, refresh));
    if (now->type == column.type) continue;
    const std::string type = columnar::name_of(now->type);
    if (!is_readable_as(now->type, column.type)) {
      return fail(SqlState::kDatatypeMismatch, fmt::format("column {} is now {}, which does not fit {}; {}", column.name, type,
                                                           columnar::name_of(column.type), refresh));
    }
    warn(column.name, fmt::format("is now {} but is read as {}; {}", type, columnar::name_of(column.type), refresh));
  }
  for (const NumberedColumn& column : table.stored_columns) {
    const NumberedColumn* const excluded = find_column(table.excluded, column.number);
    if ((excluded == nullptr || excluded->name.empty()) &&
        std::ranges::count(relation.columns, column.name, &SourceTable::Column::name) == 0)
      warn(column.name, "is new; to query it, " + refresh);
  }
  for (const std::string& column : table.generated_columns) {
    if (!std::ranges::contains(settings.excluded_columns, postgres::TableName{relation.name, column}))
      warn(column, "is generated and is not captured; compute it in a view");
  }
  return warnings;
}

Result<void> set_table_key(CapturedTable& table, const std::vector<std::string>& key) {
  table.is_keyless = key.empty();
  if (table.is_keyless) table.key_format = kRowIdColumn;
  if (table.is_keyless && table.format.find(kRowIdColumn)) {
    return fail(SqlState::kDuplicateColumn,
                fmt::format("it has no key, and a column named {}; list that column in exclude_columns", kRowIdColumn));
  }
  for (const std::string& name : key) {
    const std::optional<size_t> field = table.format.find(name);
    if (!field)
      return fail(SqlState::kInvalidTableDefinition,
                  fmt::format("its key has the excluded column {}; change the column list", name));
    table.format.key.push_back(*field);
    const RowFormat::Field& column = table.format.fields[*field];
    // Integers of all sizes have the same JSON text.
    const columnar::Type& type = column.type.type;
    table.key_format +=
        fmt::format("{}{},{};", column.label, columnar::is_integer(type.kind) ? 0 : static_cast<int>(type.kind), type.scale);
  }
  return {};
}

// The records of another key could be neither replaced nor deleted.
Result<void> check_key_format(const CapturedTable& table, const TableProgress* progress) {
  if (progress == nullptr || progress->key_format.empty() || progress->key_format == table.key_format) return {};
  return fail(SqlState::kInvalidTableDefinition,
              "its key has other columns or types than the records in its topic; remove the table from the source and add it "
              "again, or recreate the source");
}

}  // namespace weir::connect::cdc
