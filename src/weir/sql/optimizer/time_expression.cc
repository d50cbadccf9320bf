#include "weir/sql/optimizer/time_expression.h"

#include <cstdlib>
#include <string>
#include <string_view>

#include "weir/base/text.h"
#include "weir/columnar/time/time_text.h"
#include "weir/sql/optimizer/steps.h"

namespace weir::sql {
namespace {

constexpr int64_t kLongestDayUs = int64_t{26} * 3600 * 1'000'000;  // also exceeds the offset of any zone
constexpr int64_t kTimeBoundDaysMax = 36'600;

// The most by which adding or subtracting `interval` moves a time.
std::optional<int64_t> longest_span_us(const columnar::Interval* interval) {
  constexpr int64_t kDayUs = int64_t{24} * 3600 * 1'000'000;
  if (interval == nullptr) return std::nullopt;
  const int64_t days = 31 * std::abs(int64_t{interval->months}) + std::abs(int64_t{interval->days});
  if (days + std::abs(interval->microseconds / kDayUs) > kTimeBoundDaysMax) return std::nullopt;
  return days * kDayUs + std::abs(interval->microseconds);
}

std::optional<int64_t> truncated_span_us(const columnar::Expression& unit, bool has_zone) {
  constexpr int64_t kClockChangeMaxUs = int64_t{2} * 3600 * 1'000'000;
  const auto* const name = literal_datum<std::string>(unit);
  if (name == nullptr) return std::nullopt;
  const auto interval = columnar::parse_interval(ascii_upper(*name) == "QUARTER" ? "3 months" : "1 " + *name);
  const std::optional<int64_t> span_us = longest_span_us(interval ? &*interval : nullptr);
  return span_us && has_zone ? *span_us + kClockChangeMaxUs : span_us;
}

std::optional<streams::ShiftedColumn> lowered_time(const columnar::Expression& time, std::optional<int64_t> by_us) {
  if (!by_us) return std::nullopt;
  std::optional<streams::ShiftedColumn> bound = time_lower_bound(time);
  if (bound) bound->shift_us -= *by_us;
  return bound;
}

}  // namespace

std::optional<streams::ShiftedColumn> time_lower_bound(const columnar::Expression& expression) {
  using enum columnar::TypeKind;
  const columnar::TypeKind type = expression.type().kind;
  if (type != kTimestamp && type != kTimestamptz && type != kDate) return std::nullopt;
  if (const auto shifted = streams::as_shifted_column(expression)) return shifted;
  const auto operands = expression.operands();
  const std::string_view function = expression.function();
  if (function == "::" && operands.size() == 1) return lowered_time(*operands[0], type == kDate ? kLongestDayUs : 0);
  if (operands.size() < 2) return std::nullopt;
  const auto span_of = [&](size_t operand) { return longest_span_us(literal_datum<columnar::Interval>(*operands[operand])); };
  if (function == "date_trunc") return lowered_time(*operands[1], truncated_span_us(*operands[0], operands.size() > 2));
  if (function == "at time zone" && literal_datum<std::string>(*operands[1]) != nullptr)
    return lowered_time(*operands[0], kLongestDayUs);
  if (function == "date_bin" || (function == "+" && span_of(0))) return lowered_time(*operands[1], span_of(0));
  if (function == "+" || function == "-") return lowered_time(*operands[0], span_of(1));
  return std::nullopt;
}

}  // namespace weir::sql
