#include "weir/sql/binder/binder.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/columnar/special.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/pg_catalog/session_functions.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {

namespace {

// Steps put conditions together: room for that is left below columnar::kExpressionDepthMax.
constexpr uint32_t kBoundDepthMax = columnar::kExpressionDepthMax - 10;

void split(const Term& term, std::vector<const Term*>& into) {
  if (term.kind != Term::Kind::kAnd) {
    into.push_back(&term);
    return;
  }
  for (const TermPtr& operand : term.operands) split(*operand, into);
}

}  // namespace

Result<size_t> Binder::column(const Term& name) const {
  WEIR_TRY(const std::optional<size_t> found, scope_.find(text_, name));
  if (found) return *found;
  return scope_.missing(text_, name);
}

bool Grouping::add_key(ExpressionPtr key) {
  if (!places.try_emplace(key->text(), keys.size()).second) return false;
  keys.push_back(std::move(key));
  return true;
}

// A part of a term that is a key of the grouping stands for that key, and what it reads is then read by right.
ExpressionPtr Binder::as_key(ExpressionPtr made, size_t loose_before) {
  if (grouping_->keys.empty() || made->literal() != nullptr) return made;
  const auto found = grouping_->places.find(made->text());
  if (found == grouping_->places.end() || found->second >= grouping_->keys.size()) return made;
  loose_.resize(loose_before);
  return columnar::make_column(scope_.schema->fields.size() + found->second, made->type(), found->first);
}

Result<void> Binder::check_grouped(const Term& term) const {
  if (grouping_ == nullptr || loose_.empty()) return {};
  const std::string& name = scope_.schema->fields[loose_[0].column].name;
  const auto column = std::ranges::find(scope_.columns, loose_[0].column, &ScopeColumn::column);
  const bool has_relation = column != scope_.columns.end() && !column->relation.empty();
  return text_.refuse(loose_[0].at.end == 0 ? term.at : loose_[0].at, SqlState::kGroupingError,
                      fmt::format("column \"{}{}\" must appear in the GROUP BY clause or be used in an aggregate function",
                                  has_relation ? column->relation + "." : "", name),
                      fmt::format("write GROUP BY ..., {0}, or max({0})", name));
}

Result<ExpressionPtr> Binder::value(const Term& term) {
  loose_.clear();
  WEIR_TRY(ExpressionPtr made, bind(term));
  WEIR_CHECK(check_grouped(term));
  if (made->depth() > kBoundDepthMax) {
    return text_.refuse(term.at, SqlState::kStatementTooComplex,
                        fmt::format("this expression is nested more than {} deep", kBoundDepthMax),
                        "make a view of its inner part");
  }
  // What reads no column and fails, fails for every row.
  if (made->literal() == nullptr && columns_read(*made).empty()) {
    Result<std::optional<columnar::Value>> known = columnar::folded_value(*made);
    if (!known && is_deferred_effect(known.error())) return made;
    if (!known) return text_.refuse(term.at, known.error());
    if (std::optional<columnar::Value>& value = *known) return columnar::make_literal(std::move(*value));
  }
  return made;
}

Result<ExpressionPtr> Binder::column_value(const Term& term) {
  WEIR_TRY(ExpressionPtr made, value(term));
  if (made->type().kind != columnar::TypeKind::kUnknown) return made;
  return columnar::make_cast(std::move(made), {columnar::TypeKind::kText});
}

Result<std::vector<ExpressionPtr>> Binder::conditions(const Term& term) {
  std::vector<const Term*> parts;
  split(term, parts);
  if (parts.size() > kConditionsMax)
    return text_.refuse(term.at, SqlState::kStatementTooComplex,
                        fmt::format("there are more than {} conditions", kConditionsMax));
  std::vector<ExpressionPtr> conditions;
  for (const Term* part : parts) {
    condition_ = part;
    WEIR_TRY(ExpressionPtr condition, value(*part));
    Result<ExpressionPtr> checked = columnar::as_condition(place_, std::move(condition));
    if (!checked) return text_.refuse(part->at, checked.error());
    conditions.push_back(std::move(*checked));
  }
  return conditions;
}

Result<std::vector<columnar::SortKey>> Binder::order(const std::vector<OrderItem>& items) {
  std::vector<columnar::SortKey> keys;
  for (const OrderItem& item : items) {
    WEIR_TRY(ExpressionPtr by, bind(*item.value));
    if (by->type().kind == columnar::TypeKind::kUnknown) {
      WEIR_TRY(by, columnar::make_cast(std::move(by), {columnar::TypeKind::kText}));
    }
    keys.push_back({std::move(by), {item.is_descending, item.has_nulls_first.value_or(item.is_descending)}});
  }
  return keys;
}

}  // namespace weir::sql
