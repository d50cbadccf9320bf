// Binds row comparisons, as used in keyset pagination: (a, b) < (1, 2) is a < 1 OR (a = 1 AND b < 2).
#include <algorithm>

#include "weir/sql/binder/binder.h"

namespace weir::sql {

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
