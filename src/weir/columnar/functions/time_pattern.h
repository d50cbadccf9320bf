// The patterns of to_char, to_date and to_timestamp for times: 'YYYY-MM-DD HH24:MI'. Read once, used for each row.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/time/calendar.h"

namespace weir::columnar {

// 0 is 1 BC.
constexpr int64_t era_year(int64_t year) { return year > 0 ? year : 1 - year; }

// What a row's pieces are taken from.
struct DateTimeFields {
  detail::CivilDate date;
  int64_t days;
  int64_t time_us;
  bool has_zone = false;
  bool is_interval = false;  // years, months and days are counts then, and hours may be more than a day has

  int64_t year() const { return is_interval ? date.year : era_year(date.year); }
  int64_t day_of_year() const { return days - detail::days_of({.year = date.year, .month = 1, .day = 1}) + 1; }
  // The Thursday of the week decides the year that has it.
  int64_t thursday() const { return days - detail::weekday_of(days) + 3; }
  int64_t iso_year() const { return detail::civil_of(thursday()).year; }
  int64_t iso_week() const { return (thursday() - detail::days_of({.year = iso_year(), .month = 1, .day = 1})) / 7 + 1; }
  int64_t hour() const { return time_us / detail::kHourUs; }
  int64_t century() const { return date.year > 0 ? (date.year - 1) / 100 + 1 : date.year / 100 - 1; }
};

struct TimeNumber {
  std::string_view name;
  size_t digits;
  int64_t (*value)(const DateTimeFields&);
};

// In capitals, with a capital in front, or in small letters, as the pattern is written.
struct TimeWord {
  std::string_view name;
  size_t width;  // filled up with spaces
  std::string_view (*value)(const DateTimeFields&);
};

enum class LetterCase : uint8_t { kUpper, kCapitalized, kLower };

struct TimePiece {
  const TimeNumber* number = nullptr;
  const TimeWord* word = nullptr;
  std::string text;  // where it is neither
  LetterCase letters = LetterCase::kUpper;
  bool is_padded = true;     // with zeros or spaces
  std::string_view ordinal;  // "TH" or "th" behind a number
};

std::vector<TimePiece> read_time_pattern(std::string_view text);

inline constexpr std::string_view kMonthNames[] = {"January", "February", "March",     "April",   "May",      "June",
                                                   "July",    "August",   "September", "October", "November", "December"};
inline constexpr std::string_view kWeekdayNames[] = {"Monday", "Tuesday",  "Wednesday", "Thursday",
                                                     "Friday", "Saturday", "Sunday"};

}  // namespace weir::columnar
