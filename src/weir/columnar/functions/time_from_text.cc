// to_date and to_timestamp with a template pattern.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/time_pattern.h"
#include "weir/columnar/functions/zone_argument.h"
#include "weir/columnar/power_of_ten.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr std::string_view kBlankCharacters = " \t\n\r\f\v";
bool is_blank(char c) { return kBlankCharacters.contains(c); }
bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_separator(char c) { return c > ' ' && c < 0x7F && !is_digit(c) && !(ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z'); }

constexpr size_t kReadFractionDigits = 6;
constexpr int64_t kOffsetHoursMax = 15;

// The fields parsed so far.
struct ReadTime {
  int64_t year = 0, day_of_year = 0, julian = 0, week_of_month = 0;
  std::optional<int64_t> month, day, iso_day;
  int64_t iso_week = 0;
  int64_t offset_sign = 0, offset_hours = 0, offset_minutes = 0;  // the sign is 0 without an offset
  size_t precision = kReadFractionDigits;
  int64_t hour = 0, minute = 0, second = 0, millisecond_us = 0, microsecond = 0;
  bool is_12_hour_clock = false, is_afternoon = false, is_bc = false;
};

class TimeReader {
 public:
  TimeReader(const std::vector<TimeFormatNode>& pieces, std::string_view text, Row& row)
      : pieces_(pieces), text_(text), rest_(text), row_(row) {}

  // The local time in microseconds since 1970.
  int64_t read() {
    for (size_t i = 0; i < pieces_.size() && !rest_.empty() && !row_.failed(); ++i) {
      const TimeFormatNode& piece = pieces_[i];
      const bool is_field = piece.number != nullptr || piece.word != nullptr;
      if (is_field || i == 0) skip_blanks();
      if (!is_field) {
        for (const char c : piece.text) skip(c);
        continue;
      }
      piece.number != nullptr ? take_number(i) : take_word(i);
      skipped_ = 0;
      skip_blanks();
    }
    return row_.failed() ? 0 : moment();
  }

  // `zone` applies if the text has no offset.
  int64_t read_utc(ZoneConverter& zone) {
    const int64_t local = read();
    if (!handles_edge_cases_) return zone.to_utc(local);
    const int64_t east_us = read_.offset_sign * (read_.offset_hours * detail::kHourUs + read_.offset_minutes * detail::kMinuteUs);
    const int64_t utc = checked_timestamp(read_.offset_sign == 0 ? zone.to_utc(local) : __int128{local} - east_us, row_);
    if (read_.precision == kReadFractionDigits) return utc;
    // As in PostgreSQL, a half is rounded away from the year 2000.
    constexpr int64_t kYear2000 = detail::days_of({.year = 2000, .month = 1, .day = 1}) * detail::kDayUs;
    const auto unit = static_cast<int64_t>(detail::power_of_ten(static_cast<int>(kReadFractionDigits - read_.precision)));
    return checked_timestamp((__int128{utc} - kYear2000 + (utc < kYear2000 ? -unit : unit) / 2) / unit * unit + kYear2000, row_);
  }

 private:
  // A field may be repeated with the same value.
  void set(int64_t& field, int64_t value) {
    if (field != 0 && field != value && handles_edge_cases_) fail_for_conflict();
    field = value;
  }
  void set(std::optional<int64_t>& field, int64_t value) { set(field ? *field : field.emplace(), value); }
  void fail_for_conflict() {
    row_.fail(SqlState::kInvalidDatetimeFormat, fmt::format("conflicting values for a date/time field: \"{}\"", text_));
  }
  void fail_for_range() {
    row_.fail(SqlState::kDatetimeFieldOverflow, fmt::format("date/time field value out of range: \"{}\"", text_));
  }

  void skip_blanks() {
    for (; !rest_.empty() && is_blank(rest_[0]); ++skipped_) rest_.remove_prefix(1);
  }
  // A separator in the pattern matches one separator or none. Any other literal matches any one character.
  void skip(char c) {
    if (rest_.empty()) return;
    if (is_blank(c) || is_separator(c)) {
      if (is_blank(rest_[0]) || is_separator(rest_[0]))
        rest_.remove_prefix(1);
      else
        --skipped_;
    } else if (skipped_ > 0) {
      --skipped_;
    } else {
      rest_.remove_prefix(1);
    }
  }

  // Whether a number may have more digits than its pattern, because the next piece cannot start with a digit.
  bool ends_by_itself(size_t index) const {
    if (!pieces_[index].is_padded || !pieces_[index].ordinal.empty() || index + 1 == pieces_.size()) return true;
    const TimeFormatNode& next = pieces_[index + 1];
    if (next.word != nullptr && next.word->name == "TZM") return !handles_edge_cases_;
    return next.number == nullptr && (next.word != nullptr || next.text.size() != 1 || !is_digit(next.text[0]));
  }

  // `count` receives the number of digits, which scales a fraction: .5 seconds is 500 milliseconds.
  int64_t take_digits(size_t index, size_t width, size_t* count = nullptr) {
    const std::string_view name = pieces_[index].number != nullptr ? pieces_[index].number->name : pieces_[index].word->name;
    const bool is_free = ends_by_itself(index);
    const std::string_view part = rest_.substr(0, width);
    if (!is_free && part.size() < width) {
      row_.fail(SqlState::kInvalidDatetimeFormat, fmt::format("source string too short for \"{}\" formatting field", name));
      return 0;
    }
    const std::string_view from = is_free ? rest_ : part;
    const size_t sign = !from.empty() && (from[0] == '+' || from[0] == '-') ? 1 : 0;
    size_t end = sign;
    while (end < from.size() && is_digit(from[end])) ++end;
    int64_t value = 0;
    const auto read = std::from_chars(from.data() + (from.starts_with('+') ? 1 : 0), from.data() + end, value);
    if (end == sign || (!is_free && end < width)) {
      row_.fail(SqlState::kInvalidDatetimeFormat, fmt::format("invalid value \"{}\" for \"{}\"", part, name));
    } else if (read.ec != std::errc() || value > INT32_MAX || value < INT32_MIN) {
      row_.fail(SqlState::kDatetimeFieldOverflow, fmt::format("value for \"{}\" in source string is out of range", name));
    }
    rest_.remove_prefix(end);
    if (count != nullptr) *count = end;
    return row_.failed() ? 0 : value;
  }

  void take_fraction(size_t index, size_t width) {
    size_t count = 0;
    int64_t value = take_digits(index, width, &count);
    if (!handles_edge_cases_) {
      read_.microsecond = static_cast<int64_t>(static_cast<double>(value) * std::pow(10, 6 - static_cast<double>(count)));
      return;
    }
    if (value < 0) fail_for_range();
    for (; count < kReadFractionDigits; ++count) value *= 10;
    for (; count > kReadFractionDigits; --count) value /= 10;
    set(pieces_[index].number->name == "MS" ? read_.millisecond_us : read_.microsecond, value);
  }

  void take_offset_hours(size_t index) {
    // After a blank, a separator of the pattern may have consumed the sign.
    bool is_west = skipped_ > 0 && text_.substr(0, text_.size() - rest_.size()).ends_with('-');
    if (rest_.starts_with('+') || rest_.starts_with('-')) {
      is_west = rest_[0] == '-';
      rest_.remove_prefix(1);
    }
    read_.offset_sign = is_west ? -1 : 1;
    set(read_.offset_hours, take_digits(index, 2));
  }

  void take_number(size_t index) {
    const TimeNumber& number = *pieces_[index].number;
    const std::string_view name = number.name;
    size_t count = 0;
    if (name == "Y,YYY") {
      const int64_t thousands = take_digits(index, 1);
      if (rest_.starts_with(',')) rest_.remove_prefix(1);
      set(read_.year, thousands * 1000 + take_digits(index, 3));
    } else if (name.starts_with('Y') || name == "IYYY" || name == "IYY" || name == "IY" || name == "I") {
      const int64_t year = take_digits(index, number.digits, &count);
      set(read_.year, number.digits < 4 && count < 4 ? year + years_before(year) : year);
    } else if (name == "MS") {
      take_fraction(index, 3);
    } else if (name == "US" || name.starts_with("FF")) {
      take_fraction(index, number.digits);
      if (name != "US") read_.precision = number.digits;
    } else if (name.starts_with("SSSS")) {
      const int64_t seconds = take_digits(index, handles_edge_cases_ ? name.size() : 5);
      set(read_.hour, seconds / 3600);
      set(read_.minute, seconds / 60 % 60);
      set(read_.second, seconds % 60);
    } else if (name == "HH12" || name == "HH") {
      set(read_.hour, take_digits(index, 2));
      read_.is_12_hour_clock = true;
    } else {
      take_plain(index);
    }
    if (!pieces_[index].ordinal.empty()) rest_.remove_prefix(std::min<size_t>(2, rest_.size()));
  }

  void take_plain(size_t index) {
    struct Plain {
      std::string_view name;
      int64_t ReadTime::* value;
    };
    constexpr Plain kPlain[] = {
        {"DDD", &ReadTime::day_of_year}, {"HH24", &ReadTime::hour},   {"MI", &ReadTime::minute},       {"SS", &ReadTime::second},
        {"J", &ReadTime::julian},        {"IW", &ReadTime::iso_week}, {"W", &ReadTime::week_of_month},
    };
    const TimeNumber& number = *pieces_[index].number;
    const auto* const plain = std::ranges::find(kPlain, number.name, &Plain::name);
    if (plain != std::end(kPlain)) {
      set(read_.*plain->value, take_digits(index, number.name == "J" && !handles_edge_cases_ ? 7 : number.digits));
    } else if (number.name == "MM" || number.name == "DD") {
      set(number.name == "MM" ? read_.month : read_.day, take_digits(index, number.digits));
    } else if (number.name == "ID") {
      set(read_.iso_day, take_digits(index, number.digits));
    } else if (number.name == "D" || number.name == "Q") {
      take_digits(index, number.digits);  // ignored: the rest of the date determines it
    } else {
      row_.fail(SqlState::kFeatureNotSupported, fmt::format("formatting field \"{}\" is only supported in to_char", number.name));
    }
  }

  // 26 is 2026, 70 is 1970.
  static int64_t years_before(int64_t year) {
    return year < 70 ? 2000 : year < 100 ? 1900 : year < 520 ? 2000 : year < 1000 ? 1000 : 0;
  }

  // Consumes a full or three-letter name and returns its 1-based index.
  template <size_t count>
  int64_t take_name(const std::string_view (&names)[count], std::string_view pattern) {
    const auto begins = [&](std::string_view name) { return equals_ignore_case(rest_.substr(0, name.size()), name); };
    const bool is_short = pattern == "MON" || pattern == "DY";
    for (size_t i = 0; i < count; ++i) {
      const std::string_view name = is_short ? names[i].substr(0, 3) : names[i];
      if (!begins(name)) continue;
      rest_.remove_prefix(name.size());
      return static_cast<int64_t>(i) + 1;
    }
    const size_t end = std::min(rest_.find_first_of(kBlankCharacters), rest_.size());
    row_.fail(SqlState::kInvalidDatetimeFormat,
              fmt::format("invalid value \"{}\" for \"{}\"", rest_.substr(0, end), as_written(pattern, letters_)));
    return 1;
  }

  static std::string as_written(std::string_view name, LetterCase letters) {
    std::string written(name);
    for (size_t i = letters == LetterCase::kCapitalized ? 1 : 0; letters != LetterCase::kUpper && i < written.size(); ++i) {
      written[i] = ascii_lower(written[i]);
    }
    return written;
  }

  void take_word(size_t index) {
    const TimeFormatNode& piece = pieces_[index];
    letters_ = piece.letters;
    const std::string_view name = piece.word->name;
    if (name == "MONTH" || name == "MON") {
      set(read_.month, take_name(kMonthNames, name));
    } else if (name == "TZH" && handles_edge_cases_) {
      take_offset_hours(index);
    } else if (name == "TZM" && handles_edge_cases_) {
      if (read_.offset_sign == 0) read_.offset_sign = 1;
      set(read_.offset_minutes, take_digits(index, 2));
    } else if (name == "DAY" || name == "DY") {
      take_name(kWeekdayNames, name);
    } else if (name == "AM" || name == "PM" || name == "BC" || name == "AD" || name.ends_with('.')) {
      constexpr std::string_view kHalves[] = {"AM", "PM"}, kDottedHalves[] = {"A.M.", "P.M."}, kEras[] = {"AD", "BC"},
                                 kDottedEras[] = {"A.D.", "B.C."};
      const bool is_dotted = name.ends_with('.');
      if (name.contains('M')) {
        read_.is_12_hour_clock = true;
        read_.is_afternoon = take_name(is_dotted ? kDottedHalves : kHalves, name) == 2;
      } else {
        read_.is_bc = take_name(is_dotted ? kDottedEras : kEras, name) == 2;
      }
    } else {
      row_.fail(SqlState::kFeatureNotSupported, fmt::format("formatting field \"{}\" is only supported in to_char", name));
    }
  }

  bool is_valid(int64_t year) const {
    const int64_t month = read_.month.value_or(1);
    const int64_t day = read_.day.value_or(1);
    return month >= 1 && month <= 12 && day >= 1 && day <= detail::days_in_month(year, static_cast<int>(month)) &&
           read_.hour >= 0 && read_.hour < 24 && read_.minute >= 0 && read_.minute < 60 && read_.second >= 0 && read_.second < 60;
  }

  // Checks the fields that is_valid() does not, and that a day number or an ISO week agrees with the month and the day.
  void check_other_fields(int64_t year, int64_t days) {
    const auto check_range = [this](int64_t value, int64_t least, int64_t most) {
      if (value < least || value > most) fail_for_range();
    };
    if (read_.day_of_year != 0 && read_.year == 0 && !read_.is_bc)
      row_.fail(SqlState::kInvalidDatetimeFormat, "cannot calculate day of year without year information");
    check_range(read_.day_of_year, 0, detail::is_leap_year(year) ? 366 : 365);
    check_range(read_.iso_day.value_or(1), 1, 7);
    check_range(read_.millisecond_us + read_.microsecond, 0, detail::kSecondUs - 1);
    check_range(read_.offset_hours, 0, kOffsetHoursMax);
    check_range(read_.offset_minutes, 0, 59);
    if (read_.julian < 0 || read_.iso_week < 0) fail_for_range();
    if (read_.day_of_year == 0 && read_.julian == 0 && read_.iso_week == 0) return;
    const detail::CivilDate date = detail::civil_of(days);
    if (read_.month.value_or(date.month) != date.month || read_.day.value_or(date.day) != date.day) fail_for_conflict();
  }

  int64_t moment() {
    if (read_.week_of_month != 0 && !read_.day && handles_edge_cases_) read_.day = (read_.week_of_month - 1) * 7 + 1;
    if (read_.is_12_hour_clock) {
      if (read_.hour < 1 || read_.hour > 12) {
        row_.fail(SqlState::kInvalidDatetimeFormat, fmt::format("hour \"{}\" is invalid for the 12-hour clock", read_.hour));
        return 0;
      }
      read_.hour = read_.hour % 12 + (read_.is_afternoon ? 12 : 0);
    }
    // Year -44 is 44 BC, and there is no year 0.
    const int64_t signed_year = read_.is_bc ? -read_.year : read_.year;
    const int64_t year = signed_year < 0 ? signed_year + 1 : signed_year;
    if (!is_valid(year) || year > detail::civil_of(detail::kDaysMax).year) {
      fail_for_range();
      return 0;
    }
    int64_t days = detail::days_of(
        {.year = year, .month = static_cast<int>(read_.month.value_or(1)), .day = static_cast<int>(read_.day.value_or(1))});
    if (read_.day_of_year > 0) days = detail::days_of({.year = year, .month = 1, .day = 1}) + read_.day_of_year - 1;
    if (read_.julian > 0) days = read_.julian - detail::kJulianOf1970;
    if (read_.iso_week > 0) {
      const int64_t fourth = detail::days_of({.year = year, .month = 1, .day = 4});
      days = fourth - detail::weekday_of(fourth) + (read_.iso_week - 1) * 7 + read_.iso_day.value_or(1) - 1;
    }
    if (days < detail::kDaysMin || days > detail::kDaysMax) {
      fail_for_range();
      return 0;
    }
    if (handles_edge_cases_) check_other_fields(year, days);
    return days * detail::kDayUs + read_.hour * detail::kHourUs + read_.minute * detail::kMinuteUs +
           read_.second * detail::kSecondUs + read_.millisecond_us + read_.microsecond;
  }

  const std::vector<TimeFormatNode>& pieces_;
  std::string_view text_;
  std::string_view rest_;
  Row& row_;
  ReadTime read_;
  bool handles_edge_cases_ = handles_edge_cases();
  LetterCase letters_ = LetterCase::kUpper;  // of the current word, for error messages
  int skipped_ = 0;                          // skipped blanks that the pattern has not matched yet
};

struct ToTimestamp {
  TimeReader reader(std::string_view text, std::string_view pattern, Row& row) {
    if (pattern != known) {
      known = pattern;
      pieces = read_time_pattern(pattern);
    }
    return {pieces, text, row};
  }
  std::string known;
  std::vector<TimeFormatNode> pieces;
};
struct ToDate : ToTimestamp {
  int32_t operator()(std::string_view text, std::string_view pattern, Row& row) {
    return static_cast<int32_t>(detail::floor_days(reader(text, pattern, row).read()));
  }
};
struct ToTimestampInZone : ToTimestamp {
  int64_t operator()(std::string_view text, std::string_view pattern, Row& row) {
    return reader(text, pattern, row).read_utc(zone);
  }
  ZoneConverter zone{session_zone()};
};

constexpr Function kTimeFromText[] = {
    {"to_date", {kText, kText}, kDate, each_with<ToDate>},
    {"to_timestamp", {kText, kText}, kTimestamptz, each_with<ToTimestampInZone>},
};

}  // namespace

std::span<const Function> time_from_text_functions() { return kTimeFromText; }

}  // namespace weir::columnar
