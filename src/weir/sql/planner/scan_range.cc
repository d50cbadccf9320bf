#include "weir/sql/planner/scan_range.h"

#include <algorithm>
#include <optional>
#include <string>

namespace weir::sql {
namespace {

using columnar::TypeKind;

bool is_column(const Expr& expr, std::string_view name) {
  return expr.kind == Expr::Kind::kName && expr.words.back().text == name;
}

// Returns nullopt if `expr` reads a column or has another type.
std::optional<int64_t> constant_of(const SourceText& text, const Expr& expr, TypeKind wanted) {
  const Scope no_columns = Scope::empty();
  const Result<ExpressionPtr> bound = Binder(text, no_columns, "WHERE").value(expr);
  if (!bound || (*bound)->parameter() != nullptr) return std::nullopt;
  // A fraction would be rounded, which could move the bound past matching rows.
  const TypeKind is = (*bound)->type().kind;
  if (wanted == TypeKind::kBigint && !columnar::is_integer(is)) return std::nullopt;
  const Result<ExpressionPtr> cast = columnar::make_cast(*bound, {wanted});
  const Result<columnar::Value> value = cast ? columnar::constant(**cast) : fail(cast.error());
  if (!value || value->is_null()) return std::nullopt;
  return std::get<int64_t>(value->datum);
}

void raise(std::optional<int64_t>& bound, int64_t to) { bound = std::max(bound.value_or(to), to); }

// Applies `column` >= `value`. This also covers >.
void begin_at(const SourceText& text, const Expr& column, const Expr& value, streams::ScanRange& part) {
  if (is_column(column, "_offset")) {
    if (const std::optional<int64_t> offset = constant_of(text, value, TypeKind::kBigint))
      raise(part.offset, std::max<int64_t>(*offset, 0));
  } else if (is_column(column, "_timestamp")) {
    constexpr int64_t kUsPerMs = 1000;
    const std::optional<int64_t> us = constant_of(text, value, TypeKind::kTimestamptz);
    if (us) raise(part.since_ms, std::max<int64_t>(*us, 0) / kUsPerMs);
  }
}

// Applies `column` < `value`, or <= if `is_included`. Timestamps give no upper bound, because a later record may have an earlier
// timestamp.
void end_at(const SourceText& text, const Expr& column, const Expr& value, bool is_included, streams::ScanRange& part) {
  if (!is_column(column, "_offset")) return;
  const std::optional<int64_t> offset = constant_of(text, value, TypeKind::kBigint);
  if (!offset || *offset == INT64_MAX) return;
  const int64_t end = std::max<int64_t>(*offset + (is_included ? 1 : 0), 0);
  part.end = std::min(part.end.value_or(end), end);
}

void add(const SourceText& text, const Expr& condition, streams::ScanRange& part) {
  if (condition.kind == Expr::Kind::kAnd) {
    for (const ExprPtr& one : condition.operands) add(text, *one, part);
    return;
  }
  if (condition.kind == Expr::Kind::kBetween && !condition.is_negated) {
    end_at(text, *condition.operands[0], *condition.operands[2], true, part);
    return begin_at(text, *condition.operands[0], *condition.operands[1], part);
  }
  if (condition.kind != Expr::Kind::kInfix || condition.operands.size() != 2) return;
  const std::string& sign = condition.words[0].text;
  const Expr& left = *condition.operands[0];
  const Expr& right = *condition.operands[1];
  if (sign == ">" || sign == ">=" || sign == "=") begin_at(text, left, right, part);
  if (sign == "<" || sign == "<=" || sign == "=") begin_at(text, right, left, part);
  if (sign == "<" || sign == "<=" || sign == "=") end_at(text, left, right, sign != "<", part);
  if (sign == ">" || sign == ">=" || sign == "=") end_at(text, right, left, sign != ">", part);
  if (sign != "=") return;
  const Expr* const value = is_column(left, "_partition") ? &right : is_column(right, "_partition") ? &left : nullptr;
  if (value == nullptr) return;
  const std::optional<int64_t> index = constant_of(text, *value, TypeKind::kBigint);
  if (index) part.partition = index;
}

}  // namespace

streams::ScanRange scan_range_of(const SourceText& text, const Expr& where) {
  streams::ScanRange part;
  add(text, where, part);
  return part;
}

}  // namespace weir::sql
