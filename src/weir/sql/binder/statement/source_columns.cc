#include "weir/sql/binder/statement/statement_parts.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/expression/clock_functions.h"
#include "weir/sql/binder/expression/row_fields.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/streams/source/source_fields.h"

namespace weir::sql {

namespace {

using columnar::JsonColumn;

// The declarations of all columns, with the fields of ROW types after the top-level ones.
struct FlatColumns {
  std::vector<ColumnDeclaration> declarations;
  std::vector<JsonColumn> layout;

  void add(const ColumnDeclaration& column, std::optional<size_t> parent) {
    ColumnDeclaration flat{.name = column.name, .type = column.type};
    JsonColumn place{.name = column.name.text, .parent = parent};
    if (parent) flat.name.text = fmt::format("{}.{}", declarations[*parent].name.text, column.name.text);
    if (!column.fields.empty()) {
      flat.type.name = "jsonb";
      place.kind = JsonColumn::Kind::kObject;
    }
    if (column.computed != nullptr) {
      if (flat.type.name.empty()) flat.type.name = "text";  // until the expression is bound
      place.kind = JsonColumn::Kind::kNone;
    }
    declarations.push_back(std::move(flat));
    layout.push_back(std::move(place));
  }

  // `row` is the declaration of column `index`.
  void add_fields(const ColumnDeclaration& row, size_t index) {
    if (row.fields.empty()) return;
    for (const ColumnDeclaration& field : row.fields) {
      add(field, index);
      add_fields(field, declarations.size() - 1);
    }
    add({.name = {std::string(streams::kRowPresenceField), row.name.at}, .type = {.name = "boolean"}}, index);
    layout.back().kind = JsonColumn::Kind::kPresence;
  }
};

// `expr` is part of the expression of column `index`. It may not read the clock, that column or a later computed one.
Result<void> check_computed_expression(const SourceText& text, const std::vector<ColumnDeclaration>& columns, size_t index,
                                       const Expr& expr) {
  if (expr.kind == Expr::Kind::kCall && type_of_clock(expr.words[0].text)) {
    return text.error_at(expr.at, SqlState::kInvalidObjectDefinition, "generation expression is not immutable",
                         "use _timestamp, the timestamp of the record");
  }
  const std::string name = expr.kind == Expr::Kind::kName ? path_text_of(expr) : "";
  for (size_t other = index; other < columns.size() && !name.empty(); ++other) {
    if (columns[other].computed == nullptr || columns[other].name.text != name) continue;
    return text.error_at(expr.at, SqlState::kInvalidObjectDefinition,
                         fmt::format("cannot use generated column \"{}\" before it is defined", name),
                         other == index ? "give the computed column another name than the field that it reads"
                                        : fmt::format("declare {} first", name));
  }
  for (const ExprPtr& operand : expr.operands) WEIR_CHECK(check_computed_expression(text, columns, index, *operand));
  return {};
}

Result<ExpressionPtr> bind_computed_column(const SourceText& text, const std::vector<ColumnDeclaration>& columns, size_t index,
                                           const columnar::SchemaPtr& schema) {
  const ColumnDeclaration& column = columns[index];
  WEIR_CHECK(check_computed_expression(text, columns, index, *column.computed));
  const Scope scope = Scope::of("", schema, columns.size());
  Binder binder(text, scope, "column generation expressions");
  const bool has_type = !column.type.name.empty();
  WEIR_TRY(ExpressionPtr value, has_type ? binder.value(*column.computed) : binder.column_value(*column.computed));
  if (!has_type) return value;
  const columnar::Type& type = schema->fields[index].type;
  Result<ExpressionPtr> cast = columnar::make_cast(value, type);
  if (cast) return cast;
  if (cast.error().sql_state() != SqlState::kCannotCoerce) return text.error_at(column.computed->at, cast.error());
  return text.error_at(column.computed->at, SqlState::kDatatypeMismatch,
                       fmt::format("column \"{}\" is of type {} but expression is of type {}", column.name.text, name_of(type),
                                   name_of(value->type())),
                       "rewrite the expression, or omit the column's type");
}

}  // namespace

Result<void> bind_source_columns(const SourceText& text, const CreateSourceStatement& statement,
                                 streams::SourceDefinition& source) {
  const std::vector<ColumnDeclaration>& columns = statement.columns;
  FlatColumns flat;
  for (const ColumnDeclaration& column : columns) flat.add(column, std::nullopt);
  for (size_t i = 0; i < columns.size(); ++i) flat.add_fields(columns[i], i);
  source.declared = flat.declarations.size();
  WEIR_TRY(source.schema, bind_columns(text, statement.name, flat.declarations));
  if (std::ranges::all_of(flat.layout, [](const JsonColumn& column) { return column.kind == JsonColumn::Kind::kValue; }))
    return {};

  auto fields = std::make_shared<streams::SourceFields>();
  fields->layout = std::move(flat.layout);
  fields->computed.resize(source.declared);
  const auto schema = std::make_shared<columnar::Schema>(*source.schema);
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i].computed == nullptr) continue;
    WEIR_TRY(fields->computed[i], bind_computed_column(text, columns, i, schema));
    schema->fields[i].type = fields->computed[i]->type();
  }
  source.schema = schema;
  source.fields = std::move(fields);
  return {};
}

}  // namespace weir::sql
