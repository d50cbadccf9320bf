#include "weir/sql/planner/columns.h"

#include <algorithm>

#include "weir/columnar/keywords.h"
#include "weir/sql/parser/print.h"

namespace weir::sql {

namespace {

std::string column_text(std::string_view name) {
  const bool is_word =
      !name.empty() && !(name[0] >= '0' && name[0] <= '9') &&
      columnar::keyword_category(name) != columnar::KeywordCategory::kReserved &&
      std::ranges::all_of(name, [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_'; });
  return is_word ? std::string(name) : print_quoted_name(name);
}

}  // namespace

columnar::ExpressionPtr column_of(const columnar::Schema& schema, size_t index) {
  const columnar::Field& field = schema.fields.at(index);
  return columnar::make_column(index, field.type, column_text(field.name));
}

std::vector<columnar::ExpressionPtr> columns_of(const columnar::Schema& schema) {
  std::vector<columnar::ExpressionPtr> columns;
  for (size_t i = 0; i < schema.fields.size(); ++i) columns.push_back(column_of(schema, i));
  return columns;
}

std::vector<std::string> names_of_fields(const columnar::Schema& schema) {
  std::vector<std::string> names;
  for (const columnar::Field& field : schema.fields) names.push_back(field.name);
  return names;
}

std::optional<size_t> as_column(const columnar::Expression& expression) {
  if (expression.depth() != 1 || expression.literal() != nullptr) return std::nullopt;
  return columns_read(expression).front();
}

std::vector<size_t> columns_read(const columnar::Expression& expression) {
  std::vector<size_t> columns;
  expression.collect_columns(columns);
  return columns;
}

void mark_used(std::vector<bool>& used, const columnar::ExpressionPtr& expression, size_t first) {
  if (expression == nullptr) return;
  for (const size_t column : columns_read(*expression)) used[first + column] = true;
}

}  // namespace weir::sql
