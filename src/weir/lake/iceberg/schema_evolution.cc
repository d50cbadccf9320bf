#include "weir/lake/iceberg/schema_evolution.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/columnar/functions/characters.h"

namespace weir::lake {
namespace {

bool is_type_promotion(const std::string& from, const std::string& to) {
  if (!from.starts_with("decimal")) return (from == "int" && to == "long") || (from == "float" && to == "double");
  const std::optional<columnar::Type> narrow = sql_type(from, false);
  const std::optional<columnar::Type> wide = sql_type(to, false);
  return narrow && wide && narrow->scale == wide->scale && narrow->precision < wide->precision;
}

// Readers promote the values of a file whose type is narrower than the table's.
bool can_hold_type(const TableColumn& column, const ColumnType& type) {
  return column.is_list() == type.is_list &&
         (column.type == type.name || is_type_promotion(column.type, type.name) || is_type_promotion(type.name, column.type));
}

std::string iceberg_type_text(const std::string& type, bool is_list) { return is_list ? fmt::format("list<{}>", type) : type; }

std::string lowercase_column_name(const std::string& name) {
  std::string lower;
  columnar::append_lower(name, lower);
  return lower;
}

// Returns the writer's schema with the table's spelling of each name.
Result<columnar::Schema> with_table_names(columnar::Schema schema, const TableSchema& table, const std::string& location) {
  std::multimap<std::string, std::string> unmatched;
  for (const TableColumn& column : table.columns)
    if (!schema.find(column.name)) unmatched.emplace(lowercase_column_name(column.name), column.name);
  for (columnar::Field& field : schema.fields) {
    const auto [first, end] = unmatched.equal_range(lowercase_column_name(field.name));
    if (first == end || std::ranges::find(table.columns, field.name, &TableColumn::name) != table.columns.end()) continue;
    if (std::next(first) != end || schema.find(first->second)) {
      return fail(SqlState::kAmbiguousColumn,
                  fmt::format("column \"{}\" is ambiguous in table {}; give it the exact name in the query, such as AS \"{}\"",
                              field.name, location, first->second));
    }
    field.name = first->second;
  }
  return schema;
}

void drop_other_columns(TableSchema& table, const columnar::Schema& schema) {
  std::erase_if(table.columns, [&](const TableColumn& column) {
    const std::optional<size_t> field = schema.find(column.name);
    return !field || !can_hold_type(column, column_type(schema.fields[*field].type));
  });
  const auto is_dropped = [&](int64_t id) {
    return std::ranges::find(table.columns, id, &TableColumn::id) == table.columns.end();
  };
  if (std::ranges::any_of(table.identifier_ids, is_dropped)) table.identifier_ids.clear();
}

// Chooses the ID as catalogs do: that of an equal schema, or the next one.
void set_current_schema(std::vector<TableSchema>& schemas, TableSchema next) {
  next.id = 0;
  for (auto schema = schemas.end(); schema != schemas.begin();) {
    --schema;
    next.id = std::max(next.id, schema->id + 1);
    if (schema->columns != next.columns || schema->identifier_ids != next.identifier_ids) continue;
    std::rotate(schema, schema + 1, schemas.end());
    return;
  }
  schemas.push_back(std::move(next));
}

}  // namespace

Result<std::vector<FileColumn>> evolve_schema(TableMetadata& metadata, const columnar::Schema& writer, SchemaChange change) {
  TableSchema next = metadata.schemas.empty() ? TableSchema() : metadata.schemas.back();
  if (change == SchemaChange::kReplace) drop_other_columns(next, writer);
  WEIR_TRY(const columnar::Schema schema, with_table_names(writer, next, metadata.location));
  std::vector<FileColumn> file_columns;
  for (const columnar::Field& field : schema.fields) {
    ColumnType type = column_type(field.type);
    auto column = std::ranges::find(next.columns, field.name, &TableColumn::name);
    if (column == next.columns.end() && change == SchemaChange::kNone) {
      return fail(SqlState::kUndefinedColumn, fmt::format("column \"{}\" of table {} was dropped or renamed; restore its name "
                                                          "and resume the sink, or change the sink's query",
                                                          field.name, metadata.location));
    }
    if (column == next.columns.end()) {
      column = next.columns.insert(column, {++metadata.last_column_id, field.name, type.name});
      if (type.is_list) column->element_id = ++metadata.last_column_id;
    }
    if (!can_hold_type(*column, type)) {
      return fail(SqlState::kDatatypeMismatch,
                  fmt::format("column \"{}\" of table {} cannot change from {} to {}; cast or rename the column in the query",
                              field.name, metadata.location, iceberg_type_text(column->type, column->is_list()),
                              iceberg_type_text(type.name, type.is_list)));
    }
    if (is_type_promotion(column->type, type.name)) column->type = type.name;
    type.is_required = column->is_required;
    file_columns.push_back({field.name, type, column->id, column->element_id});
  }
  for (const TableColumn& column : next.columns) {
    if (!column.is_required || schema.find(column.name)) continue;
    return fail(
        SqlState::kNotNullViolation,
        fmt::format("table {} requires column \"{}\"; add it to the query, or make it optional", metadata.location, column.name));
  }
  set_current_schema(metadata.schemas, std::move(next));
  return file_columns;
}

}  // namespace weir::lake
