#include "weir/sql/planner/temporal_join.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/optimizer/join_conditions.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/time_condition.h"

namespace weir::sql {
namespace {

using streams::TemporalMatch;

bool has_column_reference(const Expr& expr) {
  return expr.kind == Expr::Kind::kName ||
         std::ranges::any_of(expr.operands, [](const ExprPtr& operand) { return has_column_reference(*operand); });
}

// Conditions on the right side alone restrict the rows among which the nearest one is chosen.
Result<PlanPtr> plan_nearest_row_join(const SourceText& text, const Join& join, const PlanPtr& left, const PlanPtr& right,
                                      const std::vector<ExpressionPtr>& conditions) {
  const JoinSides sides(*left, *right);
  JoinConditions parts = classify_join_conditions(conditions, sides);
  const std::string_view sign = parts.residual.size() == 1 ? parts.residual[0]->function() : "";
  const bool is_less = sign == "<" || sign == "<=";
  const auto comparison = is_less || sign == ">" || sign == ">=" ? sides.as_comparison(*parts.residual[0]) : std::nullopt;
  if (!comparison) {
    return text.error_at(join.condition->at, SqlState::kFeatureNotSupported,
                         "ASOF JOIN requires exactly one inequality between its two sides; all other comparisons must use =",
                         "for example: ON a.key = b.key AND a.time >= b.time");
  }
  parts.residual.clear();
  return joined_on(left, right, std::move(parts), join.kind == JoinKind::kLeft, false,
                   TemporalMatch{.kind = TemporalMatch::Kind::kAsOf,
                                 .left_time = comparison->sides.left,
                                 .right_time = comparison->sides.right,
                                 .is_strict = sign.size() == 1,
                                 .is_forward = is_less != comparison->is_swapped});
}

// The column whose values `key` keeps distinct: a plain column, or one that is cast to a wider integer.
std::optional<size_t> looked_up_column(const columnar::Expression& key) {
  const bool is_widened =
      key.function() == "::" && columnar::is_integer(key.type().kind) && columnar::is_integer(key.operands()[0]->type().kind);
  return as_column(is_widened ? *key.operands()[0] : key);
}

Result<ExpressionPtr> bind_version_time(const SourceText& text, const Expr& expr, const Scope& scope) {
  if (const Expr* const call = find_current_time(expr)) {
    return text.error_at(call->at, SqlState::kFeatureNotSupported,
                         "FOR SYSTEM_TIME AS OF cannot combine the current time with a column",
                         "use either now() or the event time of the left side");
  }
  WEIR_TRY(const ExpressionPtr time, Binder(text, scope, "FOR SYSTEM_TIME").value(expr));
  Result<ExpressionPtr> cast = columnar::make_cast(time, {columnar::TypeKind::kTimestamptz}, true);
  if (cast) return cast;
  return text.error_at(
      expr.at, SqlState::kDatatypeMismatch,
      fmt::format("argument of FOR SYSTEM_TIME AS OF must be type timestamptz, not type {}", name_of(time->type())),
      "use the event time column of the left side");
}

// The keys are those of the table, in its order. All other conditions apply to the version that was found.
Result<PlanPtr> plan_version_join(const SourceText& text, const Join& join, const Scope& left_scope, const PlanPtr& left,
                                  const PlanPtr& table, const std::vector<ExpressionPtr>& conditions) {
  WEIR_TRY(ExpressionPtr time, bind_version_time(text, *join.right.as_of, left_scope));
  if (table->kind != PlanNode::Kind::kUpsert) {
    return text.error_at(join.right.at, SqlState::kWrongObjectType,
                         "FOR SYSTEM_TIME AS OF a column requires a table with a primary key",
                         "use ASOF JOIN for a source, or FOR SYSTEM_TIME AS OF now() for the current rows");
  }
  const JoinSides sides(*left, *table);
  JoinConditions parts;
  parts.keys.resize(table->key.size());
  for (const ExpressionPtr& condition : conditions) {
    std::optional<streams::JoinKey> key = sides.as_key(*condition);
    const std::optional<size_t> column = key ? looked_up_column(*key->right) : std::nullopt;
    const auto place = static_cast<size_t>(std::ranges::find(table->key, column.value_or(SIZE_MAX)) - table->key.begin());
    if (key && place < parts.keys.size() && parts.keys[place].left == nullptr)
      parts.keys[place] = std::move(*key);
    else if (!is_true_literal(*condition))
      parts.residual.push_back(condition);
  }
  for (size_t i = 0; i < parts.keys.size(); ++i) {
    if (parts.keys[i].left != nullptr) continue;
    const columnar::Field& column = table->schema->fields[table->key[i]];
    return text.error_at(join.condition != nullptr ? join.condition->at : join.at, SqlState::kInvalidColumnReference,
                         "the condition of a FOR SYSTEM_TIME join must cover the table's primary key",
                         fmt::format("compare column \"{}\" with a value of type {} from the left side, using =", column.name,
                                     name_of(column.type)));
  }
  return joined_on(left, table, std::move(parts), join.kind == JoinKind::kLeft, false,
                   TemporalMatch{.kind = TemporalMatch::Kind::kVersion, .left_time = std::move(time), .right_time = nullptr});
}

}  // namespace

bool is_temporal_lookup(const Relation& from) {
  return from.is_system_time && (is_now(*from.as_of) || has_column_reference(*from.as_of));
}

bool is_temporal_join(const Join& join) { return join.is_as_of || is_temporal_lookup(join.right); }

Result<PlanPtr> plan_temporal_join(const SourceText& text, const Join& join, const Scope& left_scope, const PlanPtr& left,
                                   const PlanPtr& right, const std::vector<ExpressionPtr>& conditions) {
  if (join.kind != JoinKind::kInner && join.kind != JoinKind::kLeft) {
    return text.error_at(
        join.at, SqlState::kFeatureNotSupported,
        fmt::format("RIGHT JOIN and FULL JOIN are not supported with {}", join.is_as_of ? "ASOF" : "FOR SYSTEM_TIME"),
        "use JOIN or LEFT JOIN");
  }
  if (join.is_as_of && is_temporal_lookup(join.right))
    return text.error_at(join.at, SqlState::kSyntaxError, "ASOF JOIN cannot be combined with FOR SYSTEM_TIME",
                         "remove one of them");
  if (join.is_as_of) return plan_nearest_row_join(text, join, left, right, conditions);
  if (!is_now(*join.right.as_of)) return plan_version_join(text, join, left_scope, left, right, conditions);
  return joined_on(left, right, classify_join_conditions(conditions, JoinSides(*left, *right)), join.kind == JoinKind::kLeft,
                   false, TemporalMatch{.kind = TemporalMatch::Kind::kCurrent, .left_time = nullptr, .right_time = nullptr});
}

}  // namespace weir::sql
