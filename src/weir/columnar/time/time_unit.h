// The time units of intervals, date_trunc and extract.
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
  // The rest are fields for extract, not durations.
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
inline constexpr bool is_duration_unit(TimeUnit unit) { return unit <= TimeUnit::kMillennium; }

// Accepts any of PostgreSQL's names, case-insensitively: "min", "minutes", "dow".
std::optional<TimeUnit> find_time_unit(std::string_view name);

}  // namespace weir::columnar
