// The fields of a date as they are written. Words are in lowercase.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string_view>

namespace weir::columnar {

inline constexpr size_t kYearDigitsMax = 7;

// 26 is 2026, 70 is 1970.
constexpr int64_t year_with_century(int64_t year) { return year < 70 ? year + 2000 : year + 1900; }

// Maps "jan", "january" or "sept" to 1 to 12; returns 0 for other words.
inline int month_named(std::string_view word) {
  constexpr std::string_view kNames[] = {"january", "february", "march",     "april",   "may",      "june",
                                         "july",    "august",   "september", "october", "november", "december"};
  constexpr size_t kShort = 3;
  const auto* const name = std::ranges::find_if(kNames, [&](std::string_view one) {
    return one == word || (word.size() == kShort && one.starts_with(word)) || (word == "sept" && one.starts_with(word));
  });
  return name == std::end(kNames) ? 0 : static_cast<int>(name - kNames) + 1;
}
inline bool is_weekday(std::string_view word) {
  constexpr std::string_view kNames[] = {"monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"};
  return word.size() >= 3 && std::ranges::any_of(kNames, [&](std::string_view one) { return one.starts_with(word); });
}

}  // namespace weir::columnar
