#include "weir/streams/takeover/row_mapping.h"

#include <numeric>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/map.h"

namespace weir::streams {

ExpressionPtr stored_column(const columnar::Schema& schema, size_t column) {
  return columnar::make_column(column, schema.fields[column].type, schema.fields[column].name);
}

RowMapping RowMapping::of(SchemaPtr from, SchemaPtr to, const ColumnOrigins& origins) {
  RowMapping mapping{std::move(from), std::move(to)};
  for (size_t i = 0; i < origins.size(); ++i) {
    const columnar::Type& type = mapping.to->fields[i].type;
    const bool is_kept = origins[i] && mapping.from->fields[*origins[i]].type == type;
    mapping.columns.push_back(is_kept ? stored_column(*mapping.from, *origins[i]) : columnar::make_literal({type, {}}));
  }
  return mapping;
}

bool RowMapping::is_identity() const {
  if (!conditions.empty() || !checks.empty() || columns.size() != from->fields.size()) return false;
  for (size_t i = 0; i < columns.size(); ++i) {
    std::vector<size_t> read;
    columns[i]->collect_columns(read);
    if (columns[i]->depth() != 1 || read != std::vector{i}) return false;
  }
  return true;
}

void RowMapping::apply(const Batch& rows, Output& out) const {
  WEIR_ASSERT(columns.size() == to->fields.size(), columns.size(), to->fields.size());
  std::vector<uint32_t> selected(rows.rows);
  std::iota(selected.begin(), selected.end(), 0);
  columnar::RowErrors errors;
  for (const ExpressionPtr& condition : conditions) {
    if (selected.empty()) break;
    const std::vector<uint32_t> before = selected;
    select_true(*condition->evaluate(rows, &before, errors), &before, selected);
  }
  Batch result{.schema = to, .weights = rows.weights, .rows = rows.rows};
  if (!selected.empty()) {
    for (const ExpressionPtr& check : checks) check->evaluate(rows, &selected, errors);
    for (const ExpressionPtr& column : columns) result.columns.push_back(column->evaluate(rows, &selected, errors));
  }
  drop_failed_rows(std::move(errors), rows, selected, out);
  if (!selected.empty()) out.batches.push_back(selected.size() < rows.rows ? pick(result, selected) : std::move(result));
}

Batch RowMapping::project(const Batch& rows) const {
  WEIR_ASSERT(columns.size() == to->fields.size(), columns.size(), to->fields.size());
  Batch result{.schema = to, .weights = rows.weights, .rows = rows.rows};
  columnar::RowErrors errors;
  for (const ExpressionPtr& column : columns) result.columns.push_back(column->evaluate(rows, nullptr, errors));
  return result;
}

Result<std::string> RowMapping::project(std::string_view row) const {
  columnar::BatchBuilder one(from);
  WEIR_CHECK(read_row(row, one));
  std::string bytes;
  append_row(bytes, project(one.finish()), 0);
  return bytes;
}

}  // namespace weir::streams
