// Binds whole rows as JSON, and row comparisons, as used in keyset pagination: (a, b) < (1, 2) is a < 1 OR (a = 1 AND b < 2).
#include <algorithm>

#include "weir/sql/binder/expression/binder.h"

namespace weir::sql {

Result<ExpressionPtr> Binder::row_as_json(const Expr& expr) {
  const bool is_name = expr.kind == Expr::Kind::kName;
  if ((!is_name && expr.kind != Expr::Kind::kStar) || expr.words.size() != 1 || !rules().has_view_order) return nullptr;
  const auto is_member = [&](const ScopeColumn& column) { return column.is_visible && column.relation == expr.words[0].text; };
  const auto first = std::ranges::find_if(scope_.columns, is_member);
  if (first == scope_.columns.end()) return nullptr;
  const auto synonym = std::next(first);
  const bool has_synonym = synonym != scope_.columns.end() && synonym->is_synonym && !first->is_whole_row;
  // A column takes precedence, unless PostgreSQL has another name for it.
  if (is_name && !has_synonym && scope_.find(text_, expr).value_or(0).has_value()) return nullptr;
  if (is_name && context_ != nullptr && context_->outer_column(expr).value_or(nullptr) != nullptr) return nullptr;
  const auto bind_member = [&](std::string_view column) {
    const Expr reference{.kind = Expr::Kind::kName, .at = expr.at, .words = {expr.words[0], {std::string(column), expr.at}}};
    return bind(reference);
  };
  std::vector<ExpressionPtr> members;
  for (const ScopeColumn& column : scope_.columns) {
    if (!is_member(column)) continue;
    WEIR_TRY(const ExpressionPtr value, bind_member(column.name));
    if (column.is_whole_row) return call(expr, expr.at, "to_jsonb", {value});
    const std::string& key = has_synonym && members.empty() ? synonym->name : column.name;
    members.insert(members.end(), {columnar::make_literal({{columnar::TypeKind::kText}, key}), value});
  }
  WEIR_TRY(ExpressionPtr object, call(expr, expr.at, "jsonb_build_object", std::move(members)));
  if (!first->may_lack_row) return object;
  const Result<ExpressionPtr> is_present = bind_member(kRowMarkerColumn);
  if (is_present) return columnar::make_case({{*is_present, std::move(object)}}, nullptr);
  return text_.error_at(expr.at, SqlState::kFeatureNotSupported, "the row of an outer-joined relation is not supported here",
                        "list its columns in jsonb_build_object()");
}

Result<ExpressionPtr> Binder::json_operand(const Expr& expr) {
  WEIR_TRY(const ExpressionPtr row, row_as_json(expr));
  return row != nullptr ? row : bind(expr);
}

Result<ExpressionPtr> Binder::compare_rows(const Identifier& comparison, const Expr& left, const Expr& right) {
  constexpr std::string_view kComparisons[] = {"=", "<>", "<", ">", "<=", ">="};
  const Expr& row = left.kind == Expr::Kind::kRow ? left : right;
  const bool are_rows = left.kind == right.kind && std::ranges::find(kComparisons, comparison.text) != std::end(kComparisons);
  if (!are_rows)
    return text_.error_at(row.at, SqlState::kFeatureNotSupported, "a row can only be compared with another row",
                          "list the columns individually");
  if (left.operands.size() != right.operands.size())
    return text_.error_at(comparison.at, SqlState::kSyntaxError, "unequal number of entries in row expressions");
  WEIR_TRY(const std::vector<ExpressionPtr> a, bind_all(left.operands));
  WEIR_TRY(const std::vector<ExpressionPtr> b, bind_all(right.operands));

  const std::string_view order = comparison.text;
  const auto compare = [&](std::string_view by, size_t i) { return call(left, comparison.at, by, {a[i], b[i]}); };
  size_t i = a.size() - 1;
  WEIR_TRY(ExpressionPtr result, compare(order, i));
  while (i-- > 0) {
    if (order == "=" || order == "<>") {
      WEIR_TRY(ExpressionPtr one, compare(order, i));
      WEIR_TRY(result, call(left, comparison.at, order == "=" ? "and" : "or", {std::move(one), std::move(result)}));
      continue;
    }
    WEIR_TRY(ExpressionPtr before, compare(order.substr(0, 1), i));
    WEIR_TRY(ExpressionPtr same, compare("=", i));
    WEIR_TRY(ExpressionPtr later, call(left, comparison.at, "and", {std::move(same), std::move(result)}));
    WEIR_TRY(result, call(left, comparison.at, "or", {std::move(before), std::move(later)}));
  }
  return result;
}

// (a, b) IN ((1, 2), (3, 4))
Result<ExpressionPtr> Binder::in_rows(const Expr& expr) {
  const Identifier equals{.text = "=", .at = expr.words[0].at};
  std::vector<ExpressionPtr> found;
  for (size_t i = 1; i < expr.operands.size(); ++i) {
    WEIR_TRY(ExpressionPtr one, compare_rows(equals, *expr.operands[0], *expr.operands[i]));
    found.push_back(std::move(one));
  }
  WEIR_TRY(ExpressionPtr any, found.size() == 1 ? Result<ExpressionPtr>(found[0]) : call(expr, expr.at, "or", std::move(found)));
  if (!expr.is_negated) return any;
  return call(expr, expr.words[0].at, "not", {std::move(any)});
}

}  // namespace weir::sql
