// extract, date_part, date_trunc, date_bin and AT TIME ZONE. The unit name is usually the same in every row, so its lookup is
// cached.
#include <fmt/core.h>

#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/zone_argument.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/infinity.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/time_unit.h"

namespace weir::columnar {
namespace {

using enum TypeKind;
using detail::CivilDate;
using detail::floor_divide;
using detail::kDayUs;

constexpr int kMicrosecondDigits = 6;
constexpr int kMillisecondDigits = 3;

// The length of a unit in years. Decades start at year 0; centuries and millennia start at year 1.
constexpr int64_t years_of(TimeUnit unit) {
  return unit == TimeUnit::kMillennium ? 1000 : unit == TimeUnit::kCentury ? 100 : unit == TimeUnit::kDecade ? 10 : 1;
}
// The length of a unit that is shorter than a day.
constexpr int64_t microseconds_of(TimeUnit unit) {
  switch (unit) {
    case TimeUnit::kMicrosecond: return 1;
    case TimeUnit::kMillisecond: return 1000;
    case TimeUnit::kSecond: return detail::kSecondUs;
    case TimeUnit::kMinute: return detail::kMinuteUs;
    default: return detail::kHourUs;
  }
}

// The Monday on which an ISO year starts: that of the week that contains January 4.
int64_t iso_year_begin(int64_t year) {
  const int64_t fourth = detail::days_of({.year = year, .month = 1, .day = 4});
  return fourth - detail::weekday_of(fourth);
}
// A week belongs to the year of its Thursday.
int64_t iso_year_of(int64_t days) { return detail::civil_of(days - detail::weekday_of(days) + 3).year; }

// Year 0 is 1 BC, shown as -1. Centuries and millennia also have no number 0.
constexpr int64_t shown_year(int64_t year) { return year > 0 ? year : year - 1; }
constexpr int64_t shown_count(int64_t count) { return count >= 0 ? count + 1 : count; }

std::optional<int64_t> date_field(TimeUnit unit, int64_t days) {
  const CivilDate date = detail::civil_of(days);
  switch (unit) {
    case TimeUnit::kDay: return date.day;
    case TimeUnit::kMonth: return date.month;
    case TimeUnit::kQuarter: return (date.month + 2) / 3;
    case TimeUnit::kYear: return shown_year(date.year);
    case TimeUnit::kDecade: return floor_divide(date.year, 10);
    case TimeUnit::kCentury:
    case TimeUnit::kMillennium: return shown_count(floor_divide(date.year - 1, years_of(unit)));
    case TimeUnit::kWeek: return (days - iso_year_begin(iso_year_of(days))) / 7 + 1;
    case TimeUnit::kIsoYear: return shown_year(iso_year_of(days));
    case TimeUnit::kDayOfWeek: return (detail::weekday_of(days) + 1) % 7;
    case TimeUnit::kIsoDayOfWeek: return detail::weekday_of(days) + 1;
    case TimeUnit::kDayOfYear: return days - detail::days_of({.year = date.year, .month = 1, .day = 1}) + 1;
    default: return std::nullopt;
  }
}

// Seconds and smaller units include their fraction, with PostgreSQL's scale.
std::optional<Numeric> clock_field(TimeUnit unit, int64_t time) {
  switch (unit) {
    case TimeUnit::kMicrosecond: return Numeric::of(time % detail::kMinuteUs);
    case TimeUnit::kMillisecond: return Numeric::of(time % detail::kMinuteUs, kMillisecondDigits);
    case TimeUnit::kSecond: return Numeric::of(time % detail::kMinuteUs, kMicrosecondDigits);
    case TimeUnit::kMinute: return Numeric::of(time % detail::kHourUs / detail::kMinuteUs);
    case TimeUnit::kHour: return Numeric::of(time / detail::kHourUs);
    default: return std::nullopt;
  }
}

std::optional<Numeric> as_numeric(std::optional<int64_t> value) {
  return value ? std::optional(Numeric::of(*value)) : std::nullopt;
}

template <TypeKind kind>
std::optional<Numeric> field_of(TimeUnit unit, int32_t days) {
  if (unit == TimeUnit::kEpoch) return Numeric::of(int64_t{days} * (kDayUs / detail::kSecondUs));
  if (unit == TimeUnit::kJulian) return Numeric::of(days + detail::kJulianOf1970);
  return as_numeric(date_field(unit, days));
}

template <TypeKind kind>
std::optional<Numeric> field_of(TimeUnit unit, int64_t moment) {
  if (kind == kTime && unit != TimeUnit::kEpoch) return clock_field(unit, moment);
  const int64_t days = detail::floor_days(moment);
  const int64_t time = moment - days * kDayUs;
  switch (unit) {
    case TimeUnit::kEpoch: return Numeric::of(moment, kMicrosecondDigits);
    case TimeUnit::kJulian: {
      const auto part = divide(Numeric::of(time), Numeric::of(kDayUs));
      return part ? add(Numeric::of(days + detail::kJulianOf1970), *part).value_or(*part) : Numeric{};
    }
    default: break;
  }
  const auto clock = clock_field(unit, time);
  return clock ? clock : as_numeric(date_field(unit, days));
}

template <TypeKind kind>
std::optional<Numeric> field_of(TimeUnit unit, const Interval& value) {
  const int64_t years = value.months / 12, months = value.months % 12;
  switch (unit) {
    case TimeUnit::kDay: return Numeric::of(value.days);
    case TimeUnit::kMonth: return Numeric::of(months);
    case TimeUnit::kQuarter: return Numeric::of(months / 3 + 1);
    case TimeUnit::kYear:
    case TimeUnit::kDecade:
    case TimeUnit::kCentury:
    case TimeUnit::kMillennium: return Numeric::of(years / years_of(unit));
    case TimeUnit::kEpoch: {  // a year counts as 365.25 days and a month as 30
      const int64_t hours = years * (365 * 24 + 6) + (months * 30 + value.days) * 24;
      return Numeric::of(__int128{hours} * detail::kHourUs + value.microseconds, kMicrosecondDigits);
    }
    default: return clock_field(unit, value.microseconds);
  }
}

std::optional<Numeric> field_in_zone(TimeUnit unit, TimestampUs moment, ZoneConverter& zone) {
  const int64_t offset_us = zone.period_at(moment).offset_us;
  switch (unit) {
    case TimeUnit::kEpoch: return field_of<kTimestamp>(unit, moment);
    case TimeUnit::kTimezone: return Numeric::of(offset_us / detail::kSecondUs);
    case TimeUnit::kTimezoneHour: return Numeric::of(offset_us / detail::kHourUs);
    case TimeUnit::kTimezoneMinute: return Numeric::of(offset_us % detail::kHourUs / detail::kMinuteUs);
    default: return field_of<kTimestamp>(unit, zone.to_local(moment));
  }
}

// The start of the unit that contains `moment`.
template <TypeKind kind>
std::optional<int64_t> truncated(TimeUnit unit, int64_t moment) {
  if (!is_duration_unit(unit)) return std::nullopt;
  if (is_infinite_time(moment)) return moment;
  const int64_t days = detail::floor_days(moment);
  if (unit < TimeUnit::kDay) return moment - (moment - days * kDayUs) % microseconds_of(unit);
  if (unit == TimeUnit::kDay) return days * kDayUs;
  if (unit == TimeUnit::kWeek) return (days - detail::weekday_of(days)) * kDayUs;
  CivilDate date = detail::civil_of(days);
  date.day = 1;
  if (unit == TimeUnit::kQuarter) date.month -= (date.month - 1) % 3;
  if (unit >= TimeUnit::kYear) date.month = 1;
  const int64_t years = years_of(unit), first = years >= 100 ? 1 : 0;
  date.year = floor_divide(date.year - first, years) * years + first;
  return detail::days_of(date) * kDayUs;
}

template <TypeKind kind>
std::optional<Interval> truncated(TimeUnit unit, Interval value) {
  if (!is_duration_unit(unit) || unit == TimeUnit::kWeek) return std::nullopt;
  if (unit < TimeUnit::kDay) {
    value.microseconds -= value.microseconds % microseconds_of(unit);
    return value;
  }
  value.microseconds = 0;
  if (unit == TimeUnit::kDay) return value;
  value.days = 0;
  const auto months = static_cast<int32_t>(unit == TimeUnit::kMonth ? 1 : unit == TimeUnit::kQuarter ? 3 : 12 * years_of(unit));
  value.months -= value.months % months;
  return value;
}

// As in PostgreSQL, a unit that is shorter than a day keeps the offset, so the two hours of an overlap stay apart.
std::optional<TimestampUs> truncated_in_zone(TimeUnit unit, TimestampUs moment, ZoneConverter& zone, Row& row) {
  const int64_t local = zone.to_local(moment);
  const std::optional<int64_t> start = truncated<kTimestamp>(unit, local);
  if (!start) return std::nullopt;
  if (is_infinite_time(local) && !is_infinite_time(moment) && handles_edge_cases()) return checked_timestamp(local, row);
  return unit < TimeUnit::kDay ? moment - (local - *start) : zone.to_utc(*start);
}

// Caches the unit lookup across rows.
template <TypeKind kind>
class CachedUnit {
 public:
  // Returns `act(unit)`. Fails the row if the unit is unknown, or if `act` returns nullopt because the type does not support it.
  template <typename Act>
  auto with(std::string_view name, Row& row, Act act) {
    using Value = typename std::invoke_result_t<Act, TimeUnit>::value_type;
    if (name != name_) {
      name_ = name;
      unit_ = find_time_unit(name);
    }
    if (!unit_) {
      row.fail(SqlState::kInvalidParameterValue, fmt::format("unit \"{}\" not recognized for type {}", name, name_of({kind})));
      return Value{};
    }
    const auto result = act(*unit_);
    if (!result)
      row.fail(SqlState::kFeatureNotSupported, fmt::format("unit \"{}\" not supported for type {}", name, name_of({kind})));
    return result.value_or(Value{});
  }

 private:
  std::string name_;
  std::optional<TimeUnit> unit_;  // the empty name has none
};

// The fields that grow with the time are infinite too, and the cyclic ones are NULL.
std::optional<double> field_of_infinity(TimeUnit unit, bool is_negative) {
  const bool grows = (is_duration_unit(unit) && unit >= TimeUnit::kYear) || unit == TimeUnit::kIsoYear ||
                     unit == TimeUnit::kEpoch || unit == TimeUnit::kJulian;
  if (!grows) return std::nullopt;
  return (is_negative ? -1 : 1) * std::numeric_limits<double>::infinity();
}

// extract() if Number is Numeric, and date_part() if it is double.
template <TypeKind kind, typename T, typename Number>
class TimeField : CachedUnit<kind> {
 public:
  std::optional<Number> operator()(std::string_view unit, T value, Row& row) {
    if constexpr (kind != kInterval) {
      if (is_infinite_time(value)) return of_infinite(unit, value < 0, row);
    }
    if constexpr (std::is_same_v<Number, double>)
      return to_double(of_finite(unit, value, row));
    else
      return of_finite(unit, value, row);
  }

 private:
  Numeric of_finite(std::string_view unit, T value, Row& row) {
    return this->with(unit, row, [&](TimeUnit known) {
      if constexpr (kind == kTimestamptz)
        return field_in_zone(known, value, zone_);
      else
        return field_of<kind>(known, value);
    });
  }
  std::optional<Number> of_infinite(std::string_view unit, bool is_negative, Row& row) {
    of_finite(unit, {}, row);  // checks the unit
    const std::optional<double> field = field_of_infinity(find_time_unit(unit).value_or(TimeUnit::kDay), is_negative);
    if constexpr (std::is_same_v<Number, double>) return field;
    if (field) row.fail(SqlState::kFeatureNotSupported, "cannot convert infinity to numeric; use date_part() or isfinite()");
    return std::nullopt;
  }

  ZoneConverter zone_{session_zone()};
};
template <TypeKind kind, typename T>
using Extract = TimeField<kind, T, Numeric>;
template <TypeKind kind, typename T>
using DatePart = TimeField<kind, T, double>;

struct DatePartOfDate {
  std::optional<double> operator()(std::string_view unit, int32_t days, Row& row) {
    const int64_t moment = date_to_timestamp(days, row);
    return row.failed() ? std::nullopt : part(unit, moment, row);
  }
  DatePart<kTimestamp, int64_t> part;
};
template <TypeKind kind, typename T>
struct DateTrunc : CachedUnit<kind> {
  T operator()(std::string_view unit, T value, Row& row) {
    return this->with(unit, row, [&](TimeUnit known) { return truncated<kind>(known, value); });
  }
};

struct DateTruncInSessionZone : CachedUnit<kTimestamptz> {
  int64_t operator()(std::string_view unit, int64_t moment, Row& row) {
    return with(unit, row, [&](TimeUnit known) { return truncated_in_zone(known, moment, zone, row); });
  }
  ZoneConverter zone{session_zone()};
};
struct DateTruncInZone : CachedUnit<kTimestamptz> {
  int64_t operator()(std::string_view unit, int64_t moment, std::string_view name, Row& row) {
    ZoneConverter* const zone = argument.of(name, row);
    return zone == nullptr ? 0 : with(unit, row, [&](TimeUnit known) { return truncated_in_zone(known, moment, *zone, row); });
  }
  ZoneArgument argument;
};

// The start of the bin of width `stride` that contains `moment`, aligned with `origin`.
int64_t date_bin(Interval stride, int64_t moment, int64_t origin, Row& row) {
  if (is_infinite_time(moment)) return moment;
  if (is_infinite_time(origin)) row.fail(SqlState::kDatetimeFieldOverflow, "origin out of range");
  if (stride.months != 0) {
    row.fail(SqlState::kFeatureNotSupported, "timestamps cannot be binned into intervals containing months or years");
    return 0;
  }
  const __int128 width = __int128{stride.days} * kDayUs + stride.microseconds;
  if (width <= 0) {
    row.fail(SqlState::kDatetimeFieldOverflow, "stride must be greater than zero");
    return 0;
  }
  const __int128 since = __int128{moment} - origin;
  const __int128 begin = moment - since % width - (since % width < 0 ? width : 0);
  if (begin < detail::kTimestampMin) row.fail(SqlState::kDatetimeFieldOverflow, "timestamp out of range");
  return static_cast<int64_t>(begin);
}

// Consecutive rows are usually in the same bin, and then need no division.
struct DateBin {
  int64_t operator()(Interval stride, int64_t moment, int64_t origin, Row& row) {
    const bool is_same_grid = stride.months == 0 && stride.days == last_stride.days &&
                              stride.microseconds == last_stride.microseconds && origin == last_origin;
    if (is_same_grid && moment >= begin && moment <= latest) return begin;
    const int64_t result = date_bin(stride, moment, origin, row);
    if (!row.failed()) *this = {stride, origin, result, moment};
    return result;
  }

  Interval last_stride = {};
  int64_t last_origin = 0;
  int64_t begin = 0;
  int64_t latest = -1;  // known to be in the bin
};

template <bool to_local>
struct AtTimeZone {
  int64_t operator()(int64_t time, std::string_view name, Row& row) {
    ZoneConverter* const zone = argument.of(name, row);
    if (zone == nullptr || zone->zone().is_utc() || is_infinite_time(time)) return time;
    return checked_timestamp(to_local ? zone->to_local(time) : zone->to_utc(time), row);
  }
  ZoneArgument argument;
};
// A positive offset is east of Greenwich.
template <int sign>
int64_t at_offset(int64_t moment, Interval east, Row& row) {
  if (is_infinite_time(moment)) return moment;
  if (east.months != 0 || east.days != 0)
    row.fail(SqlState::kInvalidParameterValue, "interval time zone must not include months or days");
  return checked_timestamp(__int128{moment} + sign * __int128{east.microseconds}, row);
}

constexpr bool kChecksLiterals = true;

constexpr Function kTimeParts[] = {
    {"extract", {kText, kDate}, kNumeric, each_with<Extract<kDate, int32_t>>, true, true, kChecksLiterals},
    {"extract", {kText, kTime}, kNumeric, each_with<Extract<kTime, int64_t>>, true, true, kChecksLiterals},
    {"extract", {kText, kTimestamp}, kNumeric, each_with<Extract<kTimestamp, int64_t>>, true, true, kChecksLiterals},
    {"extract", {kText, kTimestamptz}, kNumeric, each_with<Extract<kTimestamptz, int64_t>>, true, true, kChecksLiterals},
    {"extract", {kText, kInterval}, kNumeric, each_with<Extract<kInterval, Interval>>, true, true, kChecksLiterals},
    {"date_part", {kText, kDate}, kFloat8, each_with<DatePartOfDate>, true, true, kChecksLiterals},
    {"date_part", {kText, kTime}, kFloat8, each_with<DatePart<kTime, int64_t>>, true, true, kChecksLiterals},
    {"date_part", {kText, kTimestamp}, kFloat8, each_with<DatePart<kTimestamp, int64_t>>, true, true, kChecksLiterals},
    {"date_part", {kText, kTimestamptz}, kFloat8, each_with<DatePart<kTimestamptz, int64_t>>, true, true, kChecksLiterals},
    {"date_part", {kText, kInterval}, kFloat8, each_with<DatePart<kInterval, Interval>>, true, true, kChecksLiterals},
    {"date_trunc", {kText, kTimestamp}, kTimestamp, each_with<DateTrunc<kTimestamp, int64_t>>, true, true, kChecksLiterals},
    {"date_trunc", {kText, kTimestamptz}, kTimestamptz, each_with<DateTruncInSessionZone>, true, true, kChecksLiterals},
    {"date_trunc", {kText, kTimestamptz, kText}, kTimestamptz, each_with<DateTruncInZone>, true, true, kChecksLiterals},
    {"date_trunc", {kText, kInterval}, kInterval, each_with<DateTrunc<kInterval, Interval>>, true, true, kChecksLiterals},
    {"date_bin", {kInterval, kTimestamp, kTimestamp}, kTimestamp, each_with<DateBin>},
    {"date_bin", {kInterval, kTimestamptz, kTimestamptz}, kTimestamptz, each_with<DateBin>},
    {"at time zone", {kTimestamp, kText}, kTimestamptz, each_with<AtTimeZone<false>>, true, true, kChecksLiterals},
    {"at time zone", {kTimestamptz, kText}, kTimestamp, each_with<AtTimeZone<true>>, true, true, kChecksLiterals},
    {"at time zone", {kTimestamp, kInterval}, kTimestamptz, each<at_offset<-1>>},
    {"at time zone", {kTimestamptz, kInterval}, kTimestamp, each<at_offset<1>>},
};

}  // namespace

std::span<const Function> time_part_functions() { return kTimeParts; }

}  // namespace weir::columnar
