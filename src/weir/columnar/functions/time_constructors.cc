// make_interval, make_timestamp and make_timestamptz, and the justify functions, which turn 35 days into a month and 5 days.
#include <algorithm>
#include <cmath>
#include <cstdlib>

#include <fmt/core.h>

#include "weir/columnar/expression/array_call.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/zone_argument.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/zoned_text.h"

namespace weir::columnar {
namespace {

using enum TypeKind;
using detail::kDayUs;

constexpr int32_t kJustifiedMonthDays = 30;

// Carries whole `unit`s from `small` to `large`, then gives both the same sign.
template <typename Small>
void carry(Small& small, int32_t& large, Small unit, Row& row) {
  const int64_t moved = int64_t{large} + small / unit;
  small %= unit;
  large = static_cast<int32_t>(moved);
  if (large != moved) row.fail(SqlState::kDatetimeFieldOverflow, "interval out of range");
  if (large > 0 && small < 0) {
    small += unit;
    --large;
  } else if (large < 0 && small > 0) {
    small -= unit;
    ++large;
  }
}

Interval hours_to_days(Interval value, Row& row) {
  carry(value.microseconds, value.days, kDayUs, row);
  return value;
}
Interval days_to_months(Interval value, Row& row) {
  carry(value.days, value.months, kJustifiedMonthDays, row);
  return value;
}
// All three fields of the result have the same sign.
Interval justify_interval(Interval value, Row& row) {
  carry(value.microseconds, value.days, kDayUs, row);
  carry(value.days, value.months, kJustifiedMonthDays, row);
  if (value.months > 0 && (value.days < 0 || (value.days == 0 && value.microseconds < 0))) {
    value.days += kJustifiedMonthDays;
    --value.months;
  } else if (value.months < 0 && (value.days > 0 || (value.days == 0 && value.microseconds > 0))) {
    value.days -= kJustifiedMonthDays;
    ++value.months;
  }
  carry(value.microseconds, value.days, kDayUs, row);
  return value;
}

// A cast to interval(digits). Halves are rounded away from zero.
Interval interval_with_precision(Interval value, int32_t digits, Row& row) {
  int64_t unit = detail::kSecondUs;
  for (int32_t i = 0; i < digits && unit > 1; ++i) unit /= 10;
  const __int128 time = (__int128{value.microseconds} + (value.microseconds < 0 ? -unit : unit) / 2) / unit * unit;
  value.microseconds = static_cast<int64_t>(time);
  if (time != value.microseconds) row.fail(SqlState::kDatetimeFieldOverflow, "interval out of range");
  return value;
}

constexpr Function kJustifyFunctions[] = {
    {"justify_hours", {kInterval}, kInterval, each<hours_to_days>},
    {"justify_days", {kInterval}, kInterval, each<days_to_months>},
    {"justify_interval", {kInterval}, kInterval, each<justify_interval>},
    {"with precision", {kInterval, kInteger}, kInterval, each<interval_with_precision>},
};

// Functions of the fields of a time.

constexpr size_t kTimeNumbersMax = 7;

// All arguments are integers, except a float8 at index `seconds`.
template <TypeKind result, size_t seconds>
Result<Type> from_numbers(std::string_view, std::vector<ExpressionPtr>& arguments) {
  for (size_t i = 0; i < arguments.size(); ++i) WEIR_CHECK(convert(arguments, i, {i == seconds ? kFloat8 : kInteger}));
  return Type{result};
}

// make_interval(years, months, weeks, days, hours, minutes, seconds).
void interval_of_numbers(const ArrayRow& row) {
  const auto number = [&](size_t i) -> __int128 { return i < row.arguments.size() ? row.get<int32_t>(i) : 0; };
  const double seconds = row.arguments.size() == kTimeNumbersMax ? row.get<double>(kTimeNumbersMax - 1) : 0;
  const __int128 months = number(0) * 12 + number(1), days = number(2) * 7 + number(3);
  const double most = 9e12;
  if (!(std::fabs(seconds) < most) || months != static_cast<int32_t>(months) || days != static_cast<int32_t>(days))
    return row.fail(SqlState::kDatetimeFieldOverflow, "interval out of range");
  const auto fraction = static_cast<int64_t>(std::rint(seconds * 1e6));
  const __int128 time = number(4) * detail::kHourUs + number(5) * detail::kMinuteUs + fraction;
  if (time != static_cast<int64_t>(time)) return row.fail(SqlState::kDatetimeFieldOverflow, "interval out of range");
  row.out.add(Interval{static_cast<int32_t>(months), static_cast<int32_t>(days), static_cast<int64_t>(time)});
}

constexpr size_t kZoneArgumentIndex = 6;

Result<Type> timestamptz_from_numbers(std::string_view name, std::vector<ExpressionPtr>& arguments) {
  std::vector<ExpressionPtr> numbers(arguments.begin(), arguments.begin() + kZoneArgumentIndex);
  WEIR_TRY(const Type type, (from_numbers<kTimestamptz, kZoneArgumentIndex - 1>(name, numbers)));
  std::ranges::move(numbers, arguments.begin());
  if (arguments.size() > kZoneArgumentIndex) WEIR_CHECK(convert(arguments, kZoneArgumentIndex, {kText}));
  return type;
}

void add_converted_moment(const ArrayRow& row, int64_t moment) {
  if (moment >= detail::kTimestampMax && handles_edge_cases())
    return row.fail(SqlState::kDatetimeFieldOverflow, "timestamp out of range");
  row.out.add(moment);
}

// Unlike in AT TIME ZONE, an offset counts eastward here, as it does in a literal.
void add_moment_in_zone(const ArrayRow& row, int64_t local) {
  if (row.arguments.size() <= kZoneArgumentIndex) return add_converted_moment(row, session_zone().to_utc(local));
  const auto name = row.get<std::string_view>(kZoneArgumentIndex);
  std::optional<WrittenTime> time = parse_written_time(fmt::format("2000-01-01 00:00 {}", name));
  if (!time || !time->has_zone()) return row.fail(SqlState::kInvalidParameterValue, unknown_zone_message(name));
  if (__int128{local} - time->offset_us.value_or(0) >= INT64_MAX)
    return row.fail(SqlState::kDatetimeFieldOverflow, "timestamp out of range");
  time->local = local;
  add_converted_moment(row, time->moment({}));
}

// make_timestamp(year, month, day, hour, minute, seconds), and make_timestamptz with an optional zone.
void moment_of_numbers(const ArrayRow& row) {
  const auto number = [&](size_t i) { return row.get<int32_t>(i); };
  const auto seconds = row.get<double>(5);
  const int32_t year = number(0), month = number(1), day = number(2);
  const int64_t counted = year < 0 ? int64_t{year} + 1 : year;
  const bool is_date = year != 0 && month >= 1 && month <= 12 && day >= 1 && day <= detail::days_in_month(counted, month);
  if (!is_date)
    return row.fail(SqlState::kDatetimeFieldOverflow,
                    fmt::format("date field value out of range: {}-{:02}-{:02}", year, month, day));
  const bool is_midnight = number(3) == 24 && number(4) == 0 && seconds == 0;  // 24:00:00, the start of the next day
  const bool is_time =
      (is_midnight || (number(3) >= 0 && number(3) < 24)) && number(4) >= 0 && number(4) < 60 && seconds >= 0 && seconds <= 60;
  if (!is_time)
    return row.fail(SqlState::kDatetimeFieldOverflow,
                    fmt::format("time field value out of range: {}:{:02}:{:02g}", number(3), number(4), seconds));
  const int64_t days = detail::days_of({.year = counted, .month = month, .day = day});
  if (days < detail::kDaysMin || days > detail::kDaysMax)
    return row.fail(SqlState::kDatetimeFieldOverflow, fmt::format("date out of range: {}-{:02}-{:02}", year, month, day));
  const int64_t local = days * kDayUs + number(3) * detail::kHourUs + number(4) * detail::kMinuteUs +
                        static_cast<int64_t>(std::rint(seconds * 1e6));
  row.result.kind == kTimestamptz ? add_moment_in_zone(row, local) : row.out.add(local);
}

constexpr ArrayFunction kTimeConstructors[] = {
    {"make_interval", 0, kTimeNumbersMax, from_numbers<kInterval, kTimeNumbersMax - 1>, interval_of_numbers},
    {"make_timestamp", 6, 6, from_numbers<kTimestamp, 5>, moment_of_numbers},
    {"make_timestamptz", 6, 7, timestamptz_from_numbers, moment_of_numbers},
};

}  // namespace

std::span<const Function> justify_functions() { return kJustifyFunctions; }
std::span<const ArrayFunction> time_constructors() { return kTimeConstructors; }

}  // namespace weir::columnar
