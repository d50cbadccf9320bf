// Sorts the fields of a time, and passes them to the parser of the usual form, which checks their ranges.
#include "weir/columnar/time/free_form.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <vector>

#include <fmt/core.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/date_fields.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/time_text.h"

namespace weir::columnar {
namespace {

constexpr size_t kFreeFormBytesMax = 256;

size_t leading_digit_count(std::string_view text) { return std::min(text.find_first_not_of("0123456789"), text.size()); }

// The text must be in lowercase, and outlive the reader. The functions that read return false for an unexpected field.
class FreeFormTime {
 public:
  explicit FreeFormTime(std::optional<int64_t> today) : today_(today) {}

  bool read(std::string_view field) {
    if (field[0] == '+' || field[0] == '-') return (has_date() || !clock_.empty()) && set_once(offset_, field);
    if (leading_digit_count(field) == 0) return read_word(field);
    if (const size_t t = field.find('t'); t != std::string_view::npos && leading_digit_count(field.substr(t + 1)) > 0)
      return read_date_field(field.substr(0, t)) && has_date() && set_once(clock_, field.substr(t + 1));
    return has_date() || field.contains(':') ? set_once(clock_, field) : read_date_field(field);
  }

  std::optional<WrittenTime> result() const {
    const std::optional<detail::CivilDate> date = has_date() ? civil_date() : std::nullopt;
    if (!date || (day_fraction_ && !clock_.empty())) return std::nullopt;
    const bool is_bc = date->year < 1;
    const std::string clock =
        clock_.empty() ? time_of_day_text(static_cast<int64_t>(day_fraction_.value_or(0) * detail::kDayUs)) : std::string(clock_);
    const std::string usual = fmt::format("{:04}-{}-{} {}{} {}{}", is_bc ? 1 - date->year : date->year, date->month, date->day,
                                          clock, half_day_, offset_, is_bc ? " BC" : "");
    std::optional<WrittenTime> time = parse_written_time(usual, false);
    if (!time || (time->offset_us && !zone_.empty())) return std::nullopt;
    if (!zone_.empty()) time->zone = TimeZone::find(zone_);
    return zone_.empty() || time->zone ? time : std::nullopt;
  }

 private:
  static bool set_once(std::string_view& field, std::string_view value) {
    if (!field.empty()) return false;
    field = value;
    return true;
  }
  static int64_t number_of(std::string_view digits) { return parse_integer<int64_t>(digits).value_or(0); }

  bool has_date() const { return days_ || numbers_.size() + (month_ != 0 || is_ordinal_ ? 1 : 0) >= 3; }
  bool has_no_date_part() const { return !days_ && numbers_.empty() && month_ == 0; }

  bool read_word(std::string_view word) {
    if (month_named(word.substr(0, word.find_first_of("-/."))) != 0) return read_date_field(word);
    if (is_weekday(word) || word == "at" || word == "on") return true;
    if (word == "ad" || word == "bc") return set_once(era_, word);
    if (word == "am" || word == "pm") return !clock_.empty() && set_once(half_day_, word);
    if (word[0] == 'j' && leading_digit_count(word.substr(1)) > 0) return read_julian_day(word.substr(1));
    if (word != "today" && word != "tomorrow" && word != "yesterday") return set_once(zone_, word);
    if (!today_ || !has_no_date_part()) return false;
    days_ = *today_ + (word == "today" ? 0 : word == "tomorrow" ? 1 : -1);
    return true;
  }

  // "2451187", "2451187.5+08", "2451187t04:05"
  bool read_julian_day(std::string_view text) {
    const size_t digits = leading_digit_count(text);
    if (!has_no_date_part() || digits > kYearDigitsMax + 2) return false;
    days_ = number_of(text.substr(0, digits)) - detail::kJulianOf1970;
    text.remove_prefix(digits);
    if (text.starts_with('.')) {
      const size_t size = 1 + leading_digit_count(text.substr(1));
      std::from_chars(text.data(), text.data() + size, day_fraction_.emplace());
      text.remove_prefix(size);
    }
    if (text.size() > 1 && text[0] == 't') return set_once(clock_, text.substr(1));
    return text.empty() || ((text[0] == '+' || text[0] == '-') && set_once(offset_, text));
  }

  // One part of the date, or all of it.
  bool read_date_field(std::string_view field) {
    std::vector<std::string_view> parts = nonempty_parts(field, "-/.");
    const size_t digits = leading_digit_count(field);
    if (digits == field.size() && (digits == 6 || digits == 8) && has_no_date_part()) {
      numbers_ = {field.substr(0, digits - 4), field.substr(digits - 4, 2), field.substr(digits - 2)};
      is_year_first_ = true;
      return true;
    }
    if (parts.size() > 1) {
      if (!has_no_date_part() || !clock_.empty()) return false;
      is_ordinal_ = parts.size() == 2 && digits > 2 && parts[1].size() == 3 && leading_digit_count(parts[1]) == 3;
      if (parts.size() != 3 && !is_ordinal_) return false;
    } else if (parts.empty() || parts[0].size() != field.size()) {
      return false;
    }
    return std::ranges::all_of(parts, [this](std::string_view part) { return read_date_part(part); });
  }

  bool read_date_part(std::string_view part) {
    if (has_date()) return false;
    if (leading_digit_count(part) == part.size()) {
      if (numbers_.empty()) is_year_first_ = part.size() > 2;
      numbers_.push_back(part);
      return part.size() <= kYearDigitsMax;
    }
    if (month_ != 0 || (numbers_.size() == 2 && !is_year_first_)) return false;
    month_ = month_named(part);
    return month_ != 0;
  }

  std::optional<detail::CivilDate> civil_date() const {
    if (days_) return era_.empty() ? std::optional(detail::civil_of(*days_)) : std::nullopt;
    const std::string_view year = is_year_first_ ? numbers_.front() : numbers_.back();
    detail::CivilDate date{.year = number_of(year)};
    if (year.size() <= 2 && era_ != "bc") date.year = year_with_century(date.year);
    if (date.year == 0) return std::nullopt;
    if (era_ == "bc") date.year = 1 - date.year;
    const auto at = [&](size_t i) { return static_cast<int>(number_of(numbers_[is_year_first_ ? i + 1 : i])); };
    if (is_ordinal_)
      return at(0) >= 1 && at(0) <= 366 ? std::optional(detail::civil_of(days_of(date) + at(0) - 1)) : std::nullopt;
    const bool is_day_first = month_ != 0 || (!is_year_first_ && TimeZoneScope::current().is_day_first);
    date.day = at(is_day_first ? 0 : 1);
    date.month = month_ != 0 ? month_ : at(is_day_first ? 1 : 0);
    return date;
  }

  std::optional<int64_t> today_;
  std::optional<int64_t> days_;            // a date that is not written in parts
  std::vector<std::string_view> numbers_;  // the other parts
  int month_ = 0;                          // if it has a name
  bool is_year_first_ = false;
  bool is_ordinal_ = false;  // a year and a day of that year
  std::optional<double> day_fraction_;
  std::string_view clock_, half_day_, offset_, zone_, era_;
};

}  // namespace

std::optional<WrittenTime> parse_free_form_time(std::string_view text, std::optional<int64_t> today) {
  if (text.size() > kFreeFormBytesMax) return std::nullopt;
  const std::string lower = ascii_lower(text);
  FreeFormTime time(today);
  for (const std::string_view field : nonempty_parts(lower, " \t\n\r,")) {
    if (!time.read(field)) return std::nullopt;
  }
  return time.result();
}

std::optional<Interval> parse_free_form_interval(std::string_view text) {
  if (text.size() > kFreeFormBytesMax) return std::nullopt;
  std::string joined;
  for (const std::string_view field : nonempty_parts(text, kAsciiWhitespace)) {
    joined += field;
    if (field != "+" && field != "-") joined += ' ';
  }
  return parse_interval(joined);
}

}  // namespace weir::columnar
