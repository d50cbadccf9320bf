#include "weir/engine/catalog/dropped_columns.h"

#include <algorithm>
#include <set>

#include "weir/sql/table_text.h"
#include "weir/streams/source/source_columns.h"

namespace weir::engine {
namespace {

std::set<std::string> table_fields_read(const DataflowDefinition& dataflow, const streams::SourceDefinition& table) {
  std::set<std::string> fields;
  for (const size_t column : streams::columns_read(*dataflow.plan(), table.name))
    fields.insert(table.schema->fields[column].name);
  return fields;
}

}  // namespace

PlanRecipe without_dropped_columns(PlanRecipe recipe, const DataflowDefinition& running, const DataflowDefinition& wanted) {
  for (StoredStatement& statement : recipe.statements) {
    sql::TableText table(statement.sql);
    const auto old = std::ranges::find(running.sources, table.syntax().name.text, &streams::SourceDefinition::name);
    const auto now = std::ranges::find(wanted.sources, table.syntax().name.text, &streams::SourceDefinition::name);
    if (old == running.sources.end() || now == wanted.sources.end()) continue;
    // With an ErrorPolicy, every column decides which records are rows.
    if (old->on_error != nullptr || table_fields_read(running, *old) != table_fields_read(wanted, *now)) continue;
    for (const columnar::Field& field : old->schema->fields) {
      const sql::ColumnDeclaration* const column = now->schema->find(field.name) ? nullptr : table.column_of_field(field.name);
      if (column != nullptr && !table.is_key(column->name.text)) table.drop_column(*column);
    }
    statement.sql = table.text();
  }
  return recipe;
}

}  // namespace weir::engine
