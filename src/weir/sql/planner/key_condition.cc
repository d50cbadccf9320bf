#include "weir/sql/planner/key_condition.h"

#include <algorithm>
#include <string_view>

#include "weir/columnar/expression/failure.h"
#include "weir/columnar/expression/membership.h"
#include "weir/columnar/expression/volatile.h"
#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/planner/column_origins.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

struct KeyOperator {
  std::string_view name;
  KeyCondition::Kind kind;
  std::optional<KeyCondition::Kind> commuted = {};
};
constexpr KeyOperator kKeyOperators[] = {
    {"=", KeyCondition::Kind::kEqual, KeyCondition::Kind::kEqual},
    {"is not distinct from", KeyCondition::Kind::kNotDistinct, KeyCondition::Kind::kNotDistinct},
    {"<", KeyCondition::Kind::kLess, KeyCondition::Kind::kGreater},
    {"<=", KeyCondition::Kind::kLessOrEqual, KeyCondition::Kind::kGreaterOrEqual},
    {">", KeyCondition::Kind::kGreater, KeyCondition::Kind::kLess},
    {">=", KeyCondition::Kind::kGreaterOrEqual, KeyCondition::Kind::kLessOrEqual},
    {"~~", KeyCondition::Kind::kLike},
    {"^@", KeyCondition::Kind::kStartsWith},
    {"starts_with", KeyCondition::Kind::kStartsWith},
};

// The casts whose bounds key_ranges.cc can convert back.
bool is_key_cast(columnar::TypeKind from, const columnar::Type& to) {
  using enum columnar::TypeKind;
  if (is_integer(from)) return to.kind >= from && to.kind <= kFloat8 && to.precision == 0;
  if (from == kDate || from == kTimestamp) return to.kind > from && to.kind <= kTimestamptz;
  return (from == kFloat4 && to.kind == kFloat8) || (from == kTime && to.kind == kInterval);
}

KeyColumn with_margin(KeyColumn column, int64_t us) { return {column.index, std::min(column.margin_us, INT64_MAX - us) + us}; }

bool is_key_bound(const columnar::Expression& value) { return columns_read(value).empty() && is_repeatable(value); }

KeyCondition compare_key(KeyCondition::Kind kind, const columnar::Expression& side, columnar::ExpressionPtr value = {},
                         columnar::ExpressionPtr element = {}) {
  const std::optional<KeyColumn> column = as_key_column(side);
  if (!column) return {};
  return {.kind = kind, .column = *column, .value = std::move(value), .element = std::move(element)};
}

KeyCondition compare_boolean_key(const columnar::Expression& side, bool value) {
  return compare_key(KeyCondition::Kind::kEqual, side, columnar::make_literal({{columnar::TypeKind::kBoolean}, value}));
}

}  // namespace

bool is_repeatable(const columnar::Expression& expression) { return !has_effect(expression) && !is_volatile(expression); }

std::optional<KeyColumn> as_key_column(const columnar::Expression& expression) {
  const auto operands = expression.operands();
  if (operands.empty()) {
    const std::vector<size_t> columns = columns_read(expression);
    return columns.size() == 1 && expression.depth() == 1 ? std::optional(KeyColumn{columns.front()}) : std::nullopt;
  }
  if (expression.function() == "::" && is_key_cast(operands[0]->type().kind, expression.type()))
    return as_key_column(*operands[0]);
  const std::optional<TimeShift> shift = time_shift_of(expression);
  const std::optional<KeyColumn> column = shift ? as_key_column(*operands[shift->operand]) : std::nullopt;
  if (!column) return std::nullopt;
  return with_margin(*column, shift->us_max);
}

KeyCondition combine_key_conditions(KeyCondition::Kind kind, std::vector<KeyCondition> operands) {
  const size_t removed = std::erase_if(operands, [](const KeyCondition& operand) { return operand.is_true(); });
  if (kind == KeyCondition::Kind::kOr && removed > 0) return {};
  if (operands.size() == 1) return std::move(operands.front());
  return {.kind = kind, .operands = std::move(operands)};
}

KeyCondition key_condition_of(const columnar::ExpressionPtr& condition) {
  using enum KeyCondition::Kind;
  if (condition == nullptr) return {};
  const std::string_view name = condition->function();
  const auto sides = condition->operands();
  if (name == columnar::kTrueOrFailed) return key_condition_of(sides[0]);  // a row that is not read has no error
  if (name == "and" || name == "or") {
    std::vector<KeyCondition> operands;
    for (const columnar::ExpressionPtr& side : sides) operands.push_back(key_condition_of(side));
    return combine_key_conditions(name == "and" ? kAnd : kOr, std::move(operands));
  }
  if (is_key_bound(*condition)) return {.kind = kConstant, .value = condition};
  if (sides.empty()) return compare_boolean_key(*condition, true);
  if (name == "not" || name == "is false" || name == "is true") return compare_boolean_key(*sides[0], name == "is true");
  if (name == "is null") return compare_key(kNull, *sides[0]);
  if (name == "is not null") return compare_key(kNotNull, *sides[0]);
  if (name == "in list") return compare_key(kList, *sides[0], condition);
  if (const std::optional<columnar::AnyEqual> any = as_any_equal(*condition); any && is_key_bound(*any->array))
    return compare_key(kArray, *any->value, any->array, any->element);
  const KeyOperator* const found = std::ranges::find(kKeyOperators, name, &KeyOperator::name);
  if (found == std::end(kKeyOperators) || sides.size() != 2) return {};
  if (is_key_bound(*sides[1])) return compare_key(found->kind, *sides[0], sides[1]);
  return found->commuted && is_key_bound(*sides[0]) ? compare_key(*found->commuted, *sides[1], sides[0]) : KeyCondition();
}

KeyCondition with_key_columns(const KeyCondition& condition, FunctionRef<std::optional<KeyColumn>(size_t)> column_for) {
  using enum KeyCondition::Kind;
  if (condition.kind == kConstant) return condition;
  if (condition.kind == kAnd || condition.kind == kOr) {
    std::vector<KeyCondition> operands;
    operands.reserve(condition.operands.size());
    for (const KeyCondition& operand : condition.operands) operands.push_back(with_key_columns(operand, column_for));
    return combine_key_conditions(condition.kind, std::move(operands));
  }
  const std::optional<KeyColumn> column = column_for(condition.column.index);
  if (!column) return {};
  KeyCondition moved = condition;
  moved.column = with_margin(*column, condition.column.margin_us);
  return moved;
}

}  // namespace weir::sql
