// The units of time that SQL names, in intervals, date_trunc and extract.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace weir::columnar {

enum class TimeUnit : uint8_t {
  kMicrosecond,
  kMillisecond,
  kSecond,
  kMinute,
  kHour,
  kDay,
  kWeek,
  kMonth,
  kQuarter,
  kYear,
  kDecade,
  kCentury,
  kMillennium,
  // What follows is a number that a time has, but no length.
  kEpoch,
  kDayOfWeek,  // Sunday is 0
  kIsoDayOfWeek,
  kDayOfYear,
  kIsoYear,
  kJulian,
  kTimezone,
  kTimezoneHour,
  kTimezoneMinute,
};
inline constexpr bool is_length(TimeUnit unit) { return unit <= TimeUnit::kMillennium; }

// By any of PostgreSQL's names, whatever the capitals: "min", "minutes", "dow".
std::optional<TimeUnit> time_unit_named(std::string_view name);

}  // namespace weir::columnar
