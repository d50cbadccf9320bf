// Arithmetic on dates, times, timestamps and intervals, and casts between them. The days of a timestamptz are those of the
// session zone.
#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include <fmt/core.h>

#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/zone_argument.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/infinity.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;
using detail::CivilDate;
using detail::kDayUs;

constexpr double kDaySeconds = 86'400;
constexpr double kSecondUsFloat = 1e6;

int32_t checked_date(int64_t days, Row& row) {
  if (days >= detail::kDaysMin && days <= detail::kDateDaysMax) return static_cast<int32_t>(days);
  row.fail(SqlState::kDatetimeFieldOverflow, "date out of range");
  return 0;
}

// If the target month is too short, the result is its last day.
int64_t add_months(int64_t days, int64_t months) {
  CivilDate date = detail::civil_of(days);
  months += date.year * 12 + date.month - 1;
  date.year = detail::floor_divide(months, 12);
  date.month = static_cast<int>(months - date.year * 12) + 1;
  date.day = std::min(date.day, detail::days_in_month(date.year, date.month));
  return detail::days_of(date);
}

// Adds the months first, then the days, then the time.
template <int sign>
int64_t move_timestamp(int64_t moment, Interval by, Row& row) {
  if (is_infinite_time(moment)) return moment;
  __int128 moved = moment;
  if (by.months != 0) {
    const int64_t days = detail::floor_days(moment);
    moved += __int128{add_months(days, int64_t{by.months} * sign) - days} * kDayUs;
  }
  return checked_timestamp(moved + (__int128{by.days} * kDayUs + by.microseconds) * sign, row);
}
template <int sign>
int64_t move_date(int32_t days, Interval by, Row& row) {
  const int64_t moment = date_to_timestamp(days, row);
  return row.failed() ? 0 : move_timestamp<sign>(moment, by, row);
}
int64_t interval_plus_timestamp(Interval by, int64_t moment, Row& row) { return move_timestamp<1>(moment, by, row); }
int64_t interval_plus_date(Interval by, int32_t days, Row& row) { return move_date<1>(days, by, row); }

int32_t date_plus(int32_t days, int32_t more, Row& row) {
  return is_infinite_time(days) ? days : checked_date(int64_t{days} + more, row);
}
int32_t days_plus_date(int32_t more, int32_t days, Row& row) { return date_plus(days, more, row); }
int32_t date_minus(int32_t days, int32_t less, Row& row) {
  return is_infinite_time(days) ? days : checked_date(int64_t{days} - less, row);
}

template <typename T>
bool is_finite_time(T time) {
  return !is_infinite_time(time);
}
bool is_finite_interval(Interval) { return true; }

int32_t days_between(int32_t later, int32_t earlier, Row& row) {
  if (is_infinite_time(later) || is_infinite_time(earlier))
    row.fail(SqlState::kDatetimeFieldOverflow, "cannot subtract infinite dates");
  return static_cast<int32_t>(int64_t{later} - earlier);
}

Interval time_between(int64_t later, int64_t earlier, Row& row) {
  if (is_infinite_time(later) || is_infinite_time(earlier))
    row.fail(SqlState::kDatetimeFieldOverflow, "cannot subtract infinite timestamps");
  int64_t time = 0;
  if (__builtin_sub_overflow(later, earlier, &time)) row.fail(SqlState::kDatetimeFieldOverflow, "interval out of range");
  return {.days = static_cast<int32_t>(time / kDayUs), .microseconds = time % kDayUs};
}

// age(): the difference in years, months and days. Days are borrowed from the month of the earlier timestamp.
Interval age_between(int64_t later, int64_t earlier, Row& row) {
  if (is_infinite_time(later) || is_infinite_time(earlier)) {
    row.fail(SqlState::kDatetimeFieldOverflow, "timestamp out of range");
    return {};
  }
  const bool is_negative = later < earlier;
  if (is_negative) std::swap(later, earlier);
  const int64_t later_day = detail::floor_days(later), earlier_day = detail::floor_days(earlier);
  const CivilDate to = detail::civil_of(later_day), from = detail::civil_of(earlier_day);
  int64_t months = (to.year - from.year) * 12 + to.month - from.month;
  int days = to.day - from.day;
  int64_t time = (later - later_day * kDayUs) - (earlier - earlier_day * kDayUs);
  if (time < 0) {
    time += kDayUs;
    --days;
  }
  if (days < 0) {
    days += detail::days_in_month(from.year, from.month);
    --months;
  }
  const int sign = is_negative ? -1 : 1;
  return {.months = static_cast<int32_t>(months) * sign, .days = days * sign, .microseconds = time * sign};
}

template <int sign>
Interval add_intervals(Interval a, Interval b, Row& row) {
  const int64_t months = int64_t{a.months} + sign * int64_t{b.months}, days = int64_t{a.days} + sign * int64_t{b.days};
  const __int128 time = __int128{a.microseconds} + sign * __int128{b.microseconds};
  const Interval sum{static_cast<int32_t>(months), static_cast<int32_t>(days), static_cast<int64_t>(time)};
  if (sum.months != months || sum.days != days || sum.microseconds != time)
    row.fail(SqlState::kDatetimeFieldOverflow, "interval out of range");
  return sum;
}
Interval negate_interval(Interval value, Row& row) { return add_intervals<-1>({}, value, row); }

template <typename T>
T whole_part(double value, Row& row) {
  // INT64_MAX is not representable as a double, so the upper bound is exclusive.
  constexpr double kLeast = static_cast<double>(std::numeric_limits<T>::min());
  if (value >= kLeast && value < -kLeast) return static_cast<T>(value);
  if (!row.failed()) row.fail(SqlState::kDatetimeFieldOverflow, "interval out of range");
  return 0;
}
double to_microsecond(double seconds) { return std::rint(seconds * kSecondUsFloat) / kSecondUsFloat; }

// Fractional months spill into days (30 per month), and fractional days into time.
template <bool divides>
Interval scale_interval(Interval value, double factor, Row& row) {
  if (divides && factor == 0) {
    row.fail(SqlState::kDivisionByZero, "division by zero");
    return {};
  }
  const auto scaled = [factor](double part) { return divides ? part / factor : part * factor; };
  if (value.months == 0 && value.days == 0 && std::isfinite(factor))
    return {.microseconds = whole_part<int64_t>(std::rint(scaled(static_cast<double>(value.microseconds))), row)};
  const double months = scaled(value.months), days = scaled(value.days);
  Interval result{.months = whole_part<int32_t>(months, row), .days = whole_part<int32_t>(days, row)};
  const double more_days = to_microsecond((months - result.months) * 30);
  double seconds = to_microsecond((days - result.days + more_days - std::trunc(more_days)) * kDaySeconds);
  const double carried = std::trunc(seconds / kDaySeconds);
  seconds -= carried * kDaySeconds;
  result.days = whole_part<int32_t>(result.days + std::trunc(more_days) + carried, row);
  const double time = std::rint(scaled(static_cast<double>(value.microseconds)) + seconds * kSecondUsFloat);
  result.microseconds = whole_part<int64_t>(time, row);
  return result;
}
Interval factor_times_interval(double factor, Interval value, Row& row) { return scale_interval<false>(value, factor, row); }

// Counts from 2000, as PostgreSQL does, so that fractions round the same way.
int64_t seconds_to_timestamp(double seconds, Row& row) {
  if (std::isinf(seconds) && TimeZoneScope::current().has_infinite_times) return infinite_time<int64_t>(seconds < 0);
  constexpr int64_t kYear2000 = detail::days_of({.year = 2000, .month = 1, .day = 1}) * kDayUs;
  const double since = std::rint((seconds - kYear2000 / kSecondUsFloat) * kSecondUsFloat);
  if (since > -0x1p62 && since < 0x1p63) return checked_timestamp(__int128{static_cast<int64_t>(since)} + kYear2000, row);
  row.fail(SqlState::kDatetimeFieldOverflow,
           std::isnan(seconds) ? "timestamp cannot be NaN" : fmt::format("timestamp out of range: \"{:g}\"", seconds));
  return 0;
}

int32_t date_of_parts(int32_t year, int32_t month, int32_t day, Row& row) {
  const int64_t counted = year < 0 ? int64_t{year} + 1 : year;  // -1 is 1 BC, which is followed by 1
  if (year == 0 || month < 1 || month > 12 || day < 1 || day > detail::days_in_month(counted, month)) {
    row.fail(SqlState::kDatetimeFieldOverflow, fmt::format("date field value out of range: {}-{:02}-{:02}", year, month, day));
    return 0;
  }
  return checked_date(detail::days_of({.year = counted, .month = month, .day = day}), row);
}

int32_t timestamp_to_date(int64_t moment) {
  return is_infinite_time(moment) ? infinite_time<int32_t>(moment < 0) : static_cast<int32_t>(detail::floor_days(moment));
}

int64_t time_since_midnight(int64_t moment) { return (moment % kDayUs + kDayUs) % kDayUs; }
std::optional<int64_t> timestamp_to_time(int64_t moment) {
  return is_infinite_time(moment) ? std::nullopt : std::optional(time_since_midnight(moment));
}
int64_t interval_to_time(Interval value) { return time_since_midnight(value.microseconds); }
Interval time_to_interval(int64_t time) { return {.microseconds = time}; }
Interval between_times_of_day(int64_t later, int64_t earlier) { return {.microseconds = later - earlier}; }

// Wraps around at midnight, so months and days have no effect.
template <int sign>
int64_t move_time_of_day(int64_t time, Interval by) {
  return time_since_midnight(time + sign * (by.microseconds % kDayUs));
}
int64_t interval_plus_time(Interval by, int64_t time) { return move_time_of_day<1>(time, by); }
int64_t date_plus_time(int32_t days, int64_t time, Row& row) { return move_date<1>(days, time_to_interval(time), row); }
int64_t time_plus_date(int64_t time, int32_t days, Row& row) { return date_plus_time(days, time, row); }

int64_t time_of_parts(int32_t hour, int32_t minute, double seconds, Row& row) {
  const double microseconds = std::rint(seconds * kSecondUsFloat);
  if (hour >= 0 && hour <= 24 && minute >= 0 && minute < 60 && microseconds >= 0 && microseconds <= 60 * kSecondUsFloat) {
    const int64_t time = hour * detail::kHourUs + minute * detail::kMinuteUs + static_cast<int64_t>(microseconds);
    if (time <= kDayUs) return time;
  }
  row.fail(SqlState::kDatetimeFieldOverflow,
           fmt::format("time field value out of range: {}:{:02}:{:02g}", hour, minute, seconds));
  return 0;
}

// The base of the functions that use the session's time zone.
struct InSessionZone {
  int64_t to_local(int64_t moment, Row& row) { return checked(moment, zone.to_local(moment), row); }
  int64_t to_utc(int64_t local, Row& row) { return checked(local, zone.to_utc(local), row); }
  // Fails the row if the zone's offset has moved a finite time past the latest timestamp.
  static int64_t checked(int64_t time, int64_t converted, Row& row) {
    const bool overflows = converted >= detail::kTimestampMax && !is_infinite_time(time) && handles_edge_cases();
    return overflows ? checked_timestamp(converted, row) : converted;
  }
  // The local time on the previous day, for the times whose own local time may not fit in 64 bits.
  std::optional<int64_t> local_day_before(int64_t moment) {
    if (moment < detail::kTimestampMax - kDayUs || is_infinite_time(moment) || !handles_edge_cases()) return std::nullopt;
    return ZoneConverter::saturating_sum(moment - kDayUs, zone.period_at(moment).offset_us);
  }

  ZoneConverter zone{session_zone()};
};

// Months and days move the local time, each with its own conversion, as in PostgreSQL.
template <int sign>
struct MoveInZone : InSessionZone {
  int64_t operator()(int64_t moment, Interval by, Row& row) {
    if (zone.zone().is_utc()) return move_timestamp<sign>(moment, by, row);
    if (by.months != 0) moment = to_utc(move_timestamp<sign>(to_local(moment, row), {.months = by.months}, row), row);
    if (by.days != 0) moment = to_utc(move_timestamp<sign>(to_local(moment, row), {.days = by.days}, row), row);
    return move_timestamp<sign>(moment, {.microseconds = by.microseconds}, row);
  }
};
struct IntervalPlusInZone {
  int64_t operator()(Interval by, int64_t moment, Row& row) { return move(moment, by, row); }
  MoveInZone<1> move;
};
struct AgeInZone : InSessionZone {
  Interval operator()(int64_t later, int64_t earlier, Row& row) {
    return age_between(zone.to_local(later), zone.to_local(earlier), row);
  }
};
struct MidnightInZone : InSessionZone {
  int64_t operator()(int32_t days, Row& row) { return to_utc(date_to_timestamp(days, row), row); }
};
struct DateInZone : InSessionZone {
  int32_t operator()(int64_t moment) {
    const std::optional<int64_t> before = local_day_before(moment);
    return before && !is_infinite_time(*before) ? timestamp_to_date(*before) + 1 : timestamp_to_date(zone.to_local(moment));
  }
};
struct TimeOfDayInZone : InSessionZone {
  std::optional<int64_t> operator()(int64_t moment) {
    return timestamp_to_time(local_day_before(moment).value_or(zone.to_local(moment)));
  }
};
struct FromLocalTime : InSessionZone {
  int64_t operator()(int64_t local, Row& row) { return to_utc(local, row); }
};
struct ToLocalTime : InSessionZone {
  int64_t operator()(int64_t moment, Row& row) { return to_local(moment, row); }
};

template <typename Convert>
void convert_time(Frame& frame) {
  if (!session_zone().is_utc()) return each_with<Convert>(frame);
  frame.result.fixed = frame.arguments[0].column().fixed;
}

constexpr Function kTimes[] = {
    {"+", {kDate, kInteger}, kDate, each<date_plus>},
    {"+", {kInteger, kDate}, kDate, each<days_plus_date>},
    {"-", {kDate, kInteger}, kDate, each<date_minus>},
    {"-", {kDate, kDate}, kInteger, each<days_between>},
    {"+", {kDate, kInterval}, kTimestamp, each<move_date<1>>},
    {"+", {kInterval, kDate}, kTimestamp, each<interval_plus_date>},
    {"-", {kDate, kInterval}, kTimestamp, each<move_date<-1>>},
    {"+", {kTimestamp, kInterval}, kTimestamp, each<move_timestamp<1>>},
    {"+", {kInterval, kTimestamp}, kTimestamp, each<interval_plus_timestamp>},
    {"-", {kTimestamp, kInterval}, kTimestamp, each<move_timestamp<-1>>},
    {"-", {kTimestamp, kTimestamp}, kInterval, each<time_between>},
    {"+", {kTimestamptz, kInterval}, kTimestamptz, each_with<MoveInZone<1>>},
    {"+", {kInterval, kTimestamptz}, kTimestamptz, each_with<IntervalPlusInZone>},
    {"-", {kTimestamptz, kInterval}, kTimestamptz, each_with<MoveInZone<-1>>},
    {"-", {kTimestamptz, kTimestamptz}, kInterval, each<time_between>},
    {"+", {kInterval, kInterval}, kInterval, each<add_intervals<1>>},
    {"-", {kInterval, kInterval}, kInterval, each<add_intervals<-1>>},
    {"-", {kInterval}, kInterval, each<negate_interval>},
    {"*", {kInterval, kFloat8}, kInterval, each<scale_interval<false>>},
    {"*", {kFloat8, kInterval}, kInterval, each<factor_times_interval>},
    {"/", {kInterval, kFloat8}, kInterval, each<scale_interval<true>>},
    {"+", {kTime, kInterval}, kTime, each<move_time_of_day<1>>, false},
    {"+", {kInterval, kTime}, kTime, each<interval_plus_time>, false},
    {"-", {kTime, kInterval}, kTime, each<move_time_of_day<-1>>, false},
    {"-", {kTime, kTime}, kInterval, each<between_times_of_day>, false},
    {"+", {kDate, kTime}, kTimestamp, each<date_plus_time>},
    {"+", {kTime, kDate}, kTimestamp, each<time_plus_date>},
    {"age", {kTimestamp, kTimestamp}, kInterval, each<age_between>},
    {"age", {kTimestamptz, kTimestamptz}, kInterval, each_with<AgeInZone>},
    {"isfinite", {kDate}, kBoolean, each<is_finite_time<int32_t>>, false},
    {"isfinite", {kTimestamp}, kBoolean, each<is_finite_time<int64_t>>, false},
    {"isfinite", {kTimestamptz}, kBoolean, each<is_finite_time<int64_t>>, false},
    {"isfinite", {kInterval}, kBoolean, each<is_finite_interval>, false},
    {"to_timestamp", {kFloat8}, kTimestamptz, each<seconds_to_timestamp>},
    {"make_date", {kInteger, kInteger, kInteger}, kDate, each<date_of_parts>},
    {"make_time", {kInteger, kInteger, kFloat8}, kTime, each<time_of_parts>},
    {kCast, {kTime}, kInterval, each<time_to_interval>, false},
    {kCast, {kInterval}, kTime, each<interval_to_time>, false},
    {kCast, {kTimestamp}, kTime, each<timestamp_to_time>, false},
    {kCast, {kTimestamptz}, kTime, each_with<TimeOfDayInZone>, false},
    {kCast, {kDate}, kTimestamp, each<date_to_timestamp>},
    {kCast, {kDate}, kTimestamptz, each_with<MidnightInZone>},
    {kCast, {kTimestamp}, kDate, each<timestamp_to_date>, false},
    {kCast, {kTimestamptz}, kDate, each_with<DateInZone>, false},
    {kCast, {kTimestamp}, kTimestamptz, convert_time<FromLocalTime>},
    {kCast, {kTimestamptz}, kTimestamp, convert_time<ToLocalTime>},
};

}  // namespace

std::span<const Function> time_functions() { return kTimes; }

}  // namespace weir::columnar
