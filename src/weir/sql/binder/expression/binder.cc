#include "weir/sql/binder/expression/binder.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/columnar/expression/special_form.h"
#include "weir/columnar/expression/volatile.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {

namespace {

// The optimizer combines conditions, so leave some room below columnar::kExpressionDepthMax.
constexpr uint32_t kBoundDepthMax = columnar::kExpressionDepthMax - 10;

}  // namespace

Result<size_t> Binder::column(const Expr& name) const {
  WEIR_TRY(const std::optional<size_t> found, scope_.find(text_, name));
  if (found) return *found;
  return scope_.missing_column(text_, name);
}

bool Grouping::add_key(ExpressionPtr key) {
  if (!positions.try_emplace(key->text(), keys.size()).second) return false;
  keys.push_back(std::move(key));
  return true;
}

// Replaces a subexpression that equals a grouping key with that key. The columns that it reads then count as grouped.
ExpressionPtr Binder::match_grouping_key(ExpressionPtr result, size_t ungrouped_before) {
  if (grouping_->keys.empty() || result->literal() != nullptr) return result;
  // Each call of random() has its own text, but an expression that repeats a key means that key.
  const auto is_repeated = [&](const ExpressionPtr& key) { return unnumbered_text(key) == unnumbered_text(result); };
  const auto repeated = is_volatile(*result) ? std::ranges::find_if(grouping_->keys, is_repeated) : grouping_->keys.end();
  const auto found = grouping_->positions.find((repeated == grouping_->keys.end() ? result : *repeated)->text());
  if (found == grouping_->positions.end() || found->second >= grouping_->keys.size()) return result;
  ungrouped_.resize(ungrouped_before);
  return columnar::make_column(scope_.schema->fields.size() + found->second, result->type(), found->first);
}

Result<void> Binder::check_grouped(const Expr& expr) const {
  if (grouping_ == nullptr) return {};
  auto ungrouped = ungrouped_.begin();
  for (; ungrouped != ungrouped_.end() && grouping_->dependent_columns.contains(ungrouped->column); ++ungrouped)
    grouping_->used_dependent_columns.insert(ungrouped->column);
  if (ungrouped == ungrouped_.end()) return {};
  const auto column = std::ranges::find(scope_.columns, ungrouped->column, &ScopeColumn::column);
  const std::string& name = column != scope_.columns.end() ? column->name : scope_.schema->fields[ungrouped->column].name;
  const bool has_relation = column != scope_.columns.end() && !column->relation.empty();
  return text_.error_at(ungrouped->at.end == 0 ? expr.at : ungrouped->at, SqlState::kGroupingError,
                        fmt::format("column \"{}{}\" must appear in the GROUP BY clause or be used in an aggregate function",
                                    has_relation ? column->relation + "." : "", name),
                        fmt::format("add {0} to GROUP BY, or use an aggregate such as max({0})", name));
}

Result<ExpressionPtr> Binder::value(const Expr& expr) {
  ungrouped_.clear();
  WEIR_TRY(ExpressionPtr result, bind(expr));
  WEIR_CHECK(check_grouped(expr));
  if (result->depth() > kBoundDepthMax) {
    return text_.error_at(expr.at, SqlState::kStatementTooComplex,
                          fmt::format("expression is nested more than {} levels deep", kBoundDepthMax),
                          "compute the inner part in a view");
  }
  // An expression that reads no column and fails would fail for every row, so report the error now.
  if (result->literal() == nullptr && columns_read(*result).empty() && !is_volatile(*result)) {
    Result<std::optional<columnar::Value>> known = columnar::folded_value(*result);
    if (!known && is_deferred_effect(known.error())) return result;
    if (!known) return text_.error_at(expr.at, known.error());
    if (std::optional<columnar::Value>& value = *known) return columnar::make_literal(std::move(*value));
  }
  return result;
}

Result<ExpressionPtr> Binder::scope_column(size_t column, std::optional<columnar::TypeKind> merged_kind) {
  ExpressionPtr value = column_of(*scope_.schema, column);
  if (!merged_kind) return value;
  if (grouping_ != nullptr && !in_aggregate_) value = match_grouping_key(std::move(value), ungrouped_.size() - 1);
  return columnar::make_cast(std::move(value), {*merged_kind});
}

Result<ExpressionPtr> Binder::grouped_column(size_t column, Span at, std::optional<columnar::TypeKind> merged_kind) {
  ungrouped_ = {{at, column}};
  WEIR_TRY(ExpressionPtr result, scope_column(column, merged_kind));
  result = match_grouping_key(std::move(result), 0);
  WEIR_CHECK(check_grouped(Expr()));
  return result;
}

Result<ExpressionPtr> Binder::column_value(const Expr& expr) {
  WEIR_TRY(ExpressionPtr result, value(expr));
  if (result->type().kind != columnar::TypeKind::kUnknown) return result;
  return columnar::make_cast(std::move(result), {columnar::TypeKind::kText});
}

Result<columnar::Value> constant_at(const SourceText& text, Span at, const Result<ExpressionPtr>& expression) {
  return text.locate(at, expression ? columnar::constant(**expression) : fail(expression.error()));
}

Result<columnar::Value> bind_constant(const SourceText& text, const Identifier& written, const columnar::Type& type) {
  return constant_at(text, written.at, columnar::make_cast(columnar::make_literal({{}, written.text}), type));
}

void collect_conjuncts(const Expr& expr, std::vector<const Expr*>& conjuncts) {
  if (expr.kind != Expr::Kind::kAnd) {
    conjuncts.push_back(&expr);
    return;
  }
  for (const ExprPtr& operand : expr.operands) collect_conjuncts(*operand, conjuncts);
}

Result<std::vector<ExpressionPtr>> Binder::conditions(const Expr& expr) {
  std::vector<const Expr*> parts;
  collect_conjuncts(expr, parts);
  if (parts.size() > kConditionsMax)
    return text_.error_at(expr.at, SqlState::kStatementTooComplex,
                          fmt::format("a clause can have at most {} conditions", kConditionsMax));
  std::vector<ExpressionPtr> conditions;
  for (const Expr* part : parts) {
    condition_ = part;
    WEIR_TRY(ExpressionPtr condition, value(*part));
    WEIR_TRY(conditions.emplace_back(), text_.locate(part->at, columnar::as_condition(clause_, std::move(condition))));
  }
  return conditions;
}

columnar::SortOrder sort_order_of(const OrderItem& item) {
  return {item.is_descending, item.has_nulls_first.value_or(item.is_descending),
          columnar::TimeZoneScope::current().has_wide_json_numbers};
}

Result<std::vector<columnar::SortKey>> Binder::order(const std::vector<OrderItem>& items) {
  std::vector<columnar::SortKey> keys;
  for (const OrderItem& item : items) {
    WEIR_TRY(ExpressionPtr by, bind(*item.value));
    if (by->type().kind == columnar::TypeKind::kUnknown) {
      WEIR_TRY(by, columnar::make_cast(std::move(by), {columnar::TypeKind::kText}));
    }
    keys.push_back({std::move(by), sort_order_of(item)});
  }
  return keys;
}

}  // namespace weir::sql
