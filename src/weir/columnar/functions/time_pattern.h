// Template patterns of to_char, to_date and to_timestamp, such as 'YYYY-MM-DD HH24:MI'. A pattern is parsed once and applied to
// each row.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/time/calendar.h"

namespace weir::columnar {

// The year within its era: year 0 is 1 BC.
constexpr int64_t era_year(int64_t year) { return year > 0 ? year : 1 - year; }

// The time zone of the value being formatted.
struct ZoneFields {
  std::string abbreviation;
  std::string offset;       // "+02" or "+05:30"
  std::string long_offset;  // "+02:00"
};

// The fields of the value being formatted.
struct DateTimeFields {
  detail::CivilDate date;
  int64_t days;
  int64_t time_us;
  const ZoneFields* zone = nullptr;  // null for a value without a time zone
  bool is_interval = false;          // years, months and days are counts, and hours may exceed 23

  int64_t year() const { return is_interval ? date.year : era_year(date.year); }
  int64_t day_of_year() const { return days - detail::days_of({.year = date.year, .month = 1, .day = 1}) + 1; }
  // A week belongs to the ISO year of its Thursday.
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

// A textual field. Its output is uppercase, capitalized or lowercase, like the pattern.
struct TimeWord {
  std::string_view name;
  size_t width;  // padded with spaces
  std::string_view (*value)(const DateTimeFields&);
};

enum class LetterCase : uint8_t { kUpper, kCapitalized, kLower };

struct TimeFormatNode {
  const TimeNumber* number = nullptr;
  const TimeWord* word = nullptr;
  std::string text;  // literal text, if `number` and `word` are null
  LetterCase letters = LetterCase::kUpper;
  bool is_padded = true;     // with zeros or spaces
  std::string_view ordinal;  // the suffix "TH" or "th" after a number
};

std::vector<TimeFormatNode> read_time_pattern(std::string_view text);

inline constexpr std::string_view kMonthNames[] = {"January", "February", "March",     "April",   "May",      "June",
                                                   "July",    "August",   "September", "October", "November", "December"};
inline constexpr std::string_view kWeekdayNames[] = {"Monday", "Tuesday",  "Wednesday", "Thursday",
                                                     "Friday", "Saturday", "Sunday"};

}  // namespace weir::columnar
