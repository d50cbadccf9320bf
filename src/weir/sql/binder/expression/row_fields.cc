#include "weir/sql/binder/expression/row_fields.h"

#include <algorithm>
#include <string_view>

#include <fmt/core.h>

#include "weir/sql/parser/print.h"
#include "weir/streams/source/source_fields.h"

namespace weir::sql {

namespace {

const ScopeColumn* scope_column_at(const Scope& scope, size_t column) {
  const auto found = std::ranges::find(scope.columns, column, &ScopeColumn::column);
  return found == scope.columns.end() ? nullptr : &*found;
}

// The name of `column` within `row`, or empty if it is not a direct field of it.
std::string_view field_name_in(const ScopeColumn& row, const ScopeColumn& column) {
  const std::string_view name = column.name;
  const bool is_within = !column.is_visible && column.relation == row.relation && name.starts_with(row.name + ".");
  return is_within && !name.substr(row.name.size() + 1).contains('.') ? name.substr(row.name.size() + 1) : "";
}

}  // namespace

std::vector<Identifier> path_of(const Expr& expr) {
  if (expr.kind == Expr::Kind::kName) return expr.words;
  if (expr.kind != Expr::Kind::kField) return {};
  std::vector<Identifier> path = path_of(*expr.operands[0]);
  if (!path.empty()) path.push_back(expr.words[0]);
  return path;
}

std::string path_text_of(const Expr& expr) {
  std::string text;
  for (const Identifier& word : path_of(expr)) text += (text.empty() ? "" : ".") + word.text;
  return text;
}

std::vector<Expr> field_references(const Expr& expr) {
  const std::vector<Identifier> path = path_of(expr);
  std::vector<Expr> references;
  for (size_t first = 0; first < 2 && first + 1 < path.size(); ++first) {
    Expr& reference = references.emplace_back();
    reference.kind = Expr::Kind::kName;
    reference.at = expr.at;
    reference.words.assign(path.begin(), path.begin() + static_cast<ptrdiff_t>(first) + 1);
    for (size_t i = first + 1; i < path.size(); ++i) reference.words.back().text += "." + path[i].text;
  }
  return references;
}

std::optional<size_t> presence_column(const Scope& scope, size_t column) {
  const ScopeColumn* const row = scope_column_at(scope, column);
  if (row == nullptr || row->is_outer || scope.schema->fields[column].type.kind != columnar::TypeKind::kJsonb)
    return std::nullopt;
  for (const ScopeColumn& other : scope.columns) {
    if (field_name_in(*row, other) == streams::kRowPresenceField) return other.column;
  }
  return std::nullopt;
}

std::optional<Error> missing_field(const SourceText& text, const Scope& scope, const Expr& expr) {
  Expr parent{.kind = Expr::Kind::kName, .words = path_of(expr)};
  if (parent.words.size() < 2) return std::nullopt;
  const Identifier field = parent.words.back();
  parent.words.pop_back();
  const std::optional<size_t> column = scope.find(text, parent).value_or(std::nullopt);
  constexpr size_t kSearchedLevelsMax = 8;
  if (!column) return parent.words.size() <= kSearchedLevelsMax ? missing_field(text, scope, parent) : std::nullopt;
  if (scope.schema->fields[*column].type.kind != columnar::TypeKind::kJsonb) return std::nullopt;
  const ScopeColumn& row = *scope_column_at(scope, *column);
  if (!presence_column(scope, *column)) {
    return text
        .error_at(
            field.at, SqlState::kWrongObjectType,
            fmt::format("column notation .{} applied to type jsonb, which is not a composite type", field.text),
            fmt::format(
                "use {} -> {}, or ->> for text; the fields of a ROW can be named only by the query that has the source in FROM",
                print_name(parent.words.back().text), print_string(field.text)))
        .error();
  }
  std::vector<std::string_view> names;
  for (const ScopeColumn& other : scope.columns) {
    const std::string_view name = field_name_in(row, other);
    if (!name.empty() && name != streams::kRowPresenceField) names.push_back(name);
  }
  return text
      .error_at(field.at, SqlState::kUndefinedColumn,
                fmt::format("field \"{}\" not found in column \"{}\"", field.text, row.name),
                suggest_names(field.text, std::move(names)))
      .error();
}

}  // namespace weir::sql
