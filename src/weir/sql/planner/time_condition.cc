#include "weir/sql/planner/time_condition.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "weir/sql/optimizer/steps.h"

namespace weir::sql {
namespace {

constexpr int64_t kNowShiftDayUs = int64_t{24} * 3600 * 1'000'000;
constexpr int64_t kNowShiftDaysMax = 36500;

// One side of a comparison or one of its summands, with the sign that it has in `left - right`.
struct SignedTerm {
  const Expr* expr;
  bool is_negative;
};

// Splits the sums that contain the current time.
void collect_signed_terms(const Expr& expr, bool is_negative, std::vector<SignedTerm>& terms) {
  const auto is_sign = [](const Identifier& word) { return word.text == "+" || word.text == "-"; };
  if (expr.kind != Expr::Kind::kInfix || !std::ranges::all_of(expr.words, is_sign) || find_current_time(expr) == nullptr) {
    terms.push_back({&expr, is_negative});
    return;
  }
  for (size_t i = 0; i < expr.operands.size(); ++i)
    collect_signed_terms(*expr.operands[i], is_negative != (i > 0 && expr.words[i - 1].text == "-"), terms);
}

// Rejects a side of a comparison that uses the current time other than as a summand, such as date_trunc('day', now()).
Result<void> check_now_is_summand(const SourceText& text, const Expr& side) {
  std::vector<SignedTerm> terms;
  collect_signed_terms(side, false, terms);
  for (const SignedTerm& term : terms) {
    const Expr* const call = find_current_time(*term.expr);
    if (call == nullptr || is_now(*term.expr)) continue;
    return text.error_at(call->at, SqlState::kFeatureNotSupported, "a view cannot use the current time here",
                         "compare with now() itself; for the rows of today: date_trunc('day', at) + INTERVAL '1 day' > now()");
  }
  return {};
}

// Adds the interval `value` to `sum_us`.
Result<void> add_now_shift(const SourceText& text, const SignedTerm& term, const columnar::Expression& value, int64_t& sum_us) {
  const auto* const interval = literal_datum<columnar::Interval>(value);
  if (interval == nullptr || interval->months != 0) {
    return text.error_at(term.expr->at, SqlState::kFeatureNotSupported,
                         "an interval that is applied to now() must be a constant without months or years",
                         "apply it to the other side instead: at + INTERVAL '1 month' > now()");
  }
  const auto is_within = [](int64_t number, int64_t most) { return number >= -most && number <= most; };
  constexpr int64_t kMaxUs = kNowShiftDaysMax * kNowShiftDayUs;
  if (is_within(interval->days, kNowShiftDaysMax) && is_within(interval->microseconds, kMaxUs)) {
    const int64_t us = interval->days * kNowShiftDayUs + interval->microseconds;
    sum_us += term.is_negative ? -us : us;
    if (is_within(sum_us, kMaxUs)) return {};
  }
  return text.error_at(term.expr->at, SqlState::kInvalidParameterValue, "duration must not exceed 100 years");
}

// Binds `left` < `right`, or <= unless `is_strict`. Together, the sides must be a sum of now(), one time with the opposite sign,
// and constant intervals.
Result<void> bind_now_comparison(const Expr& left, const Expr& right, bool is_strict, Span at, Binder& binder,
                                 TimeBounds& bounds) {
  const SourceText& text = binder.text();
  for (const Expr* const side : {&left, &right}) WEIR_CHECK(check_now_is_summand(text, *side));
  std::vector<SignedTerm> terms;
  collect_signed_terms(left, false, terms);
  collect_signed_terms(right, true, terms);
  const SignedTerm* now = nullptr;
  const SignedTerm* other = nullptr;
  ExpressionPtr time;
  int64_t shift_us = 0;
  for (const SignedTerm& term : terms) {
    if (const Expr* const call = find_current_time(*term.expr)) {
      if (now != nullptr) return current_time_error(text, call->at);
      now = &term;
      continue;
    }
    WEIR_TRY(const ExpressionPtr value, binder.value(*term.expr));
    if (value->type().kind == columnar::TypeKind::kInterval) {
      WEIR_CHECK(add_now_shift(text, term, *value, shift_us));
      continue;
    }
    Result<ExpressionPtr> cast = columnar::make_cast(value, {columnar::TypeKind::kTimestamptz}, true);
    if (!cast) {
      return text.error_at(term.expr->at, SqlState::kDatatypeMismatch,
                           fmt::format("expected a timestamp or an interval next to now(), not type {}", name_of(value->type())),
                           "for example: at > now() - INTERVAL '5 minutes'");
    }
    if (other != nullptr) return current_time_error(text, at);
    other = &term;
    time = std::move(*cast);
  }
  if (now == nullptr || other == nullptr || now->is_negative == other->is_negative) return current_time_error(text, at);
  // Either now - time + shift < 0, or time - now + shift < 0. Times are whole microseconds, so now <= x is now < x + 1.
  const bool is_upper = !now->is_negative;
  const int64_t offset_us = (is_upper ? -shift_us : shift_us) + (is_upper != is_strict ? 1 : 0);
  if (offset_us != 0) {
    const columnar::Interval offset{.microseconds = offset_us};
    time = checked_call("+", {std::move(time), columnar::make_literal({{columnar::TypeKind::kInterval}, offset})});
  }
  (is_upper ? bounds.valid_until : bounds.valid_from).push_back(std::move(time));
  return {};
}

}  // namespace

bool is_now(const Expr& expr) {
  constexpr std::string_view kNames[] = {"now", "current_timestamp", "transaction_timestamp", "statement_timestamp",
                                         "clock_timestamp"};
  return expr.kind == Expr::Kind::kCall && expr.operands.empty() && std::ranges::contains(kNames, expr.words[0].text);
}

const Expr* find_current_time(const Expr& expr) {
  constexpr std::string_view kLocalNames[] = {"current_date", "localtimestamp", "localtime"};
  if (is_now(expr) || (expr.kind == Expr::Kind::kCall && std::ranges::contains(kLocalNames, expr.words[0].text))) return &expr;
  for (const ExprPtr& operand : expr.operands) {
    if (const Expr* const found = find_current_time(*operand)) return found;
  }
  for (const OrderItem& item : expr.order) {
    if (const Expr* const found = find_current_time(*item.value)) return found;
  }
  return expr.filter == nullptr ? nullptr : find_current_time(*expr.filter);
}

std::unexpected<Error> current_time_error(const SourceText& text, Span at) {
  return text.error_at(at, SqlState::kFeatureNotSupported, "a view cannot use the current time here",
                       "use an inequality in WHERE or HAVING, outside of OR and NOT: at > now() - INTERVAL '5 minutes'");
}

Result<void> bind_time_condition(const Expr& condition, Binder& binder, TimeBounds& bounds,
                                 std::vector<ExpressionPtr>& conditions) {
  const Span at = find_current_time(condition)->at;
  const std::vector<ExprPtr>& sides = condition.operands;
  if (condition.kind == Expr::Kind::kBetween && !condition.is_negated) {
    const auto bind_half = [&](const Expr& low, const Expr& high) -> Result<void> {
      if (find_current_time(low) != nullptr || find_current_time(high) != nullptr)
        return bind_now_comparison(low, high, false, at, binder, bounds);
      WEIR_TRY(const ExpressionPtr first, binder.value(low));
      WEIR_TRY(const ExpressionPtr second, binder.value(high));
      WEIR_TRY(conditions.emplace_back(),
               binder.text().locate(condition.words[0].at, columnar::make_call("<=", {first, second})));
      return {};
    };
    WEIR_CHECK(bind_half(*sides[1], *sides[0]));
    return bind_half(*sides[0], *sides[2]);
  }
  const std::string_view sign = condition.kind == Expr::Kind::kInfix ? std::string_view(condition.words[0].text) : "";
  if (sign == "<" || sign == "<=") return bind_now_comparison(*sides[0], *sides[1], sign == "<", at, binder, bounds);
  if (sign == ">" || sign == ">=") return bind_now_comparison(*sides[1], *sides[0], sign == ">", at, binder, bounds);
  if (sign == "=") {
    for (const ExprPtr& side : sides) WEIR_CHECK(check_now_is_summand(binder.text(), *side));
  }
  return current_time_error(binder.text(), at);
}

}  // namespace weir::sql
