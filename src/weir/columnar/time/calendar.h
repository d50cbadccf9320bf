// Arithmetic on the proleptic Gregorian calendar, and durations in microseconds.
#pragma once

#include <cstdint>

namespace weir::columnar::detail {

inline constexpr int64_t kSecondUs = 1'000'000;
inline constexpr int64_t kMinuteUs = 60 * kSecondUs;
inline constexpr int64_t kHourUs = 60 * kMinuteUs;
inline constexpr int64_t kDayUs = 24 * kHourUs;

struct CivilDate {
  int64_t year = 1970;  // 0 is 1 BC
  int month = 1;
  int day = 1;
};

constexpr int64_t floor_divide(int64_t value, int64_t by) { return value / by - (value % by < 0 ? 1 : 0); }
// The day, counted from 1970-01-01, that contains a timestamp. Also correct before 1970.
constexpr int64_t floor_days(int64_t microseconds) { return floor_divide(microseconds, kDayUs); }
// Returns the day of the week, where 0 is Monday.
constexpr int weekday_of(int64_t days) { return static_cast<int>(((days + 3) % 7 + 7) % 7); }  // 1970-01-01 was a Thursday

// Years start in March here, so that the leap day comes last. An era of 400 years has 146,097 days.
inline constexpr int64_t kEraDays = 146'097;
inline constexpr int64_t kMarchOfYear0 = -719'468;  // 0000-03-01

constexpr int64_t days_of(const CivilDate& date) {
  const int64_t year = date.month <= 2 ? date.year - 1 : date.year;
  const int64_t era = (year >= 0 ? year : year - 399) / 400;
  const int64_t year_of_era = year - era * 400;
  const int64_t month = (date.month + 9) % 12;  // March is 0
  const int64_t day_of_year = (153 * month + 2) / 5 + date.day - 1;
  return era * kEraDays + year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year + kMarchOfYear0;
}

constexpr CivilDate civil_of(int64_t days) {
  const int64_t since = days - kMarchOfYear0;
  const int64_t era = (since >= 0 ? since : since - (kEraDays - 1)) / kEraDays;
  const int64_t day_of_era = since - era * kEraDays;
  const int64_t year_of_era = (day_of_era - day_of_era / 1'460 + day_of_era / 36'524 - day_of_era / 146'096) / 365;
  const int64_t day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
  const int64_t month = (5 * day_of_year + 2) / 153;
  return {.year = year_of_era + era * 400 + (month >= 10 ? 1 : 0),
          .month = static_cast<int>(month < 10 ? month + 3 : month - 9),
          .day = static_cast<int>(day_of_year - (153 * month + 2) / 5 + 1)};
}

inline constexpr int64_t kJulianOf1970 = 2'440'588;  // Julian days count from 4713 BC

// The earliest date that PostgreSQL supports, and the last full day that 64-bit microseconds since 1970 can represent.
inline constexpr int64_t kDaysMin = days_of({.year = -4713, .month = 11, .day = 24});
inline constexpr int64_t kDaysMax = INT64_MAX / kDayUs - 1;
inline constexpr int64_t kTimestampMin = kDaysMin * kDayUs;
inline constexpr int64_t kTimestampMax = (kDaysMax + 1) * kDayUs;  // exclusive
// Dates have a wider range than timestamps.
inline constexpr int64_t kDateDaysMax = days_of({.year = 5'874'897, .month = 12, .day = 31});

constexpr bool is_leap_year(int64_t year) { return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0); }
constexpr int days_in_month(int64_t year, int month) {
  constexpr int kDays[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
  return month == 2 && is_leap_year(year) ? 29 : kDays[month - 1];
}

}  // namespace weir::columnar::detail
