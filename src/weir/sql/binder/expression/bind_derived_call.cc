// Binds the functions that are defined by casts, operators or the clock.

#include "weir/columnar/functions/function.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/optimizer/steps.h"

namespace weir::sql {
namespace {

using columnar::Type;
using columnar::TypeKind;

// The type to which the arguments of OVERLAPS are converted, except for the lengths of the periods.
Result<Type> period_bound_type(std::vector<ExpressionPtr> arguments) {
  std::erase_if(arguments, [](const ExpressionPtr& one) {
    return one->type().kind == TypeKind::kInterval || one->type().kind == TypeKind::kUnknown;
  });
  if (arguments.empty()) return Type{TypeKind::kTimestamptz};
  WEIR_TRY(const Type type, columnar::common_type("OVERLAPS", arguments));
  if (type.kind == TypeKind::kDate) return Type{TypeKind::kTimestamptz};
  if (type.kind == TypeKind::kTime || type.kind == TypeKind::kTimestamp || type.kind == TypeKind::kTimestamptz) return type;
  return fail(SqlState::kUndefinedFunction, "OVERLAPS requires dates, times or timestamps");
}

struct OverlapPeriod {
  ExpressionPtr start;  // the only known bound, if one is NULL
  ExpressionPtr end;    // NULL if either bound is
};

Result<OverlapPeriod> overlap_period(ExpressionPtr first, ExpressionPtr second, const Type& type) {
  if (first->type().kind == TypeKind::kInterval)
    return fail(SqlState::kUndefinedFunction, "a period of OVERLAPS cannot begin with an interval");
  WEIR_TRY(first, columnar::make_cast(first, type));
  if (second->type().kind == TypeKind::kInterval) {
    WEIR_TRY(second, columnar::make_call("+", {first, second}));
  }
  WEIR_TRY(second, columnar::make_cast(second, type));
  OverlapPeriod period;
  WEIR_TRY(period.start, columnar::make_call("least", {first, second}));
  WEIR_TRY(ExpressionPtr is_ordered, columnar::make_call("<=", {first, second}));
  WEIR_TRY(ExpressionPtr is_reversed, columnar::make_call(">", {first, second}));
  WEIR_TRY(period.end, columnar::make_case({{std::move(is_ordered), second}, {std::move(is_reversed), first}}, nullptr));
  return period;
}

// The period that starts later overlaps the other if it starts before that one ends. The second term of each OR only makes the
// result NULL where an end is unknown.
Result<ExpressionPtr> bind_overlaps(const std::vector<ExpressionPtr>& arguments) {
  WEIR_TRY(const Type type, period_bound_type(arguments));
  WEIR_TRY(const OverlapPeriod a, overlap_period(arguments[0], arguments[1], type));
  WEIR_TRY(const OverlapPeriod b, overlap_period(arguments[2], arguments[3], type));
  const auto if_later = [](const OverlapPeriod& later, const OverlapPeriod& other) -> columnar::CaseBranch {
    return {checked_call(">", {later.start, other.start}),
            checked_call("or", {checked_call("<", {later.start, other.end}), checked_call("<", {later.end, other.end})})};
  };
  const ExpressionPtr has_ends =
      checked_call("and", {checked_call(">=", {a.end, a.start}), checked_call(">=", {b.end, b.start})});
  return columnar::make_case({if_later(a, b), if_later(b, a), {checked_call("=", {a.start, b.start}), has_ends}}, nullptr);
}

// The time from `value` to the start of the current day.
Result<ExpressionPtr> bind_age_today(const ExpressionPtr& now, const ExpressionPtr& value) {
  if (value->type().kind == TypeKind::kBigint) {  // a transaction ID. Clients then treat every catalog row as just changed
    const ExpressionPtr zero = columnar::make_literal({{TypeKind::kInteger}, int64_t{0}});
    return columnar::make_case({{checked_call("is not null", {value}), zero}}, nullptr);
  }
  const Type type{value->type().kind == TypeKind::kTimestamp ? TypeKind::kTimestamp : TypeKind::kTimestamptz};
  WEIR_TRY(ExpressionPtr today, columnar::make_cast(now, {TypeKind::kDate}));
  WEIR_TRY(today, columnar::make_cast(today, type));
  return columnar::make_call("age", {today, value});
}

// Weir does not number transactions. Clients compare these values to order events, which a time allows too.
Result<ExpressionPtr> bind_transaction_id(const ExpressionPtr& now) {
  const ExpressionPtr field = columnar::make_literal({{TypeKind::kText}, std::string("epoch")});
  WEIR_TRY(ExpressionPtr time, columnar::make_call("extract", {field, now}));
  WEIR_TRY(time, columnar::make_call("*", {time, columnar::make_literal({{TypeKind::kInteger}, int64_t{1'000'000}})}));
  return columnar::make_cast(time, {TypeKind::kBigint});
}

}  // namespace

Result<ExpressionPtr> Binder::derived_call(const Expr& expr, const std::vector<ExpressionPtr>& arguments) const {
  if (!has_tool_queries() || !expr.order.empty()) return nullptr;
  const std::string& function = expr.words[0].text;
  if (arguments.size() == 1 && is_cast_function(function)) {
    if (context_ != nullptr) {
      if (Result<ExpressionPtr> known = context_->catalog_cast(arguments[0], function); !known || *known != nullptr) return known;
    }
    const std::optional<TypeKind> kind = columnar::find_type_kind(function);
    if (!kind) return nullptr;
    return columnar::make_cast(arguments[0], {*kind});
  }
  if (function == "overlaps" && arguments.size() == 4) return bind_overlaps(arguments);
  const bool is_age = function == "age" && arguments.size() == 1;
  if (!is_age && !(function == "txid_current" && arguments.empty())) return nullptr;
  FunctionScope* const scope = FunctionScope::current();
  if (scope == nullptr || scope->use() == FunctionScope::Use::kStored || scope->use() == FunctionScope::Use::kSubscription ||
      clause_ == kFunctionBodyClause || (!is_age && scope->use() != FunctionScope::Use::kAdHoc)) {
    if (is_age) return nullptr;  // its error has a hint
    return fail(SqlState::kFeatureNotSupported, "txid_current can only be used in ad hoc queries");
  }
  scope->session_use().reads_clock = true;
  return is_age ? bind_age_today(current_time(), arguments[0]) : bind_transaction_id(current_time());
}

}  // namespace weir::sql
