#include "weir/sql/stored_columns.h"

#include <fmt/format.h>

#include "weir/sql/binder/expression/assignment.h"
#include "weir/sql/binder/statement/statements.h"

namespace weir::sql {

bool has_optional_fields(const streams::RecordFormat* format) {
  return format == nullptr || format->value.uses_registry() || format->value.kind == streams::FormatKind::kJson ||
         format->value.kind == streams::FormatKind::kDebezium;
}

bool is_wider_type(const columnar::Type& from, const columnar::Type& to, bool is_key) {
  using columnar::TypeKind;
  if (from == to || (from.kind == TypeKind::kInteger && to.kind == TypeKind::kBigint)) return true;
  if (from.kind == TypeKind::kSmallint) return to.kind == TypeKind::kInteger || to.kind == TypeKind::kBigint;
  if (from.kind != TypeKind::kNumeric || to.kind != TypeKind::kNumeric || from.precision == 0) return false;
  if (is_key && to.scale != from.scale) return false;
  return to.precision == 0 || (to.scale >= from.scale && to.precision - to.scale >= from.precision - from.scale);
}

Result<std::optional<std::string>> value_for_existing_rows(const SourceText& text, const ColumnDeclaration& column) {
  WEIR_TRY(const columnar::SchemaPtr schema, bind_columns(text, column.name, {column}));
  if (column.is_added) return column.missing.transform([](const Identifier& value) { return value.text; });
  const Result<ExpressionPtr> value = default_expression(column.default_text, schema->fields.front(), text);
  if (value && (*value)->literal() == nullptr) {
    return text.error_at(column.name.at, SqlState::kFeatureNotSupported, "existing rows cannot get a random default",
                         "add WHEN MISSING NULL to the column, and fill it with UPDATE");
  }
  if (value) return (*value)->literal()->is_null() ? std::nullopt : std::optional(columnar::text_of(*(*value)->literal()));
  return text.error_at(column.name.at, value.error().sql_state(),
                       fmt::format("invalid default for column \"{}\": {}", column.name.text, summary_of(value.error())));
}

}  // namespace weir::sql
