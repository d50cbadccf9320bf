// to_date and to_timestamp with a template pattern.
#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/time_pattern.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr std::string_view kBlankCharacters = " \t\n\r\f\v";
bool is_blank(char c) { return kBlankCharacters.contains(c); }
bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_separator(char c) { return c > ' ' && c < 0x7F && !is_digit(c) && !(ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z'); }

// The fields parsed so far.
struct ReadTime {
  int64_t year = 0, month = 1, day = 1, day_of_year = 0, julian = 0;
  int64_t iso_week = 0, iso_day = 1;
  int64_t hour = 0, minute = 0, second = 0, microsecond = 0;
  bool is_12_hour_clock = false, is_afternoon = false, is_bc = false;
};

class TimeReader {
 public:
  TimeReader(const std::vector<TimeFormatNode>& pieces, std::string_view text, Row& row)
      : pieces_(pieces), text_(text), rest_(text), row_(row) {}

  // Microseconds since 1970.
  int64_t read() {
    for (size_t i = 0; i < pieces_.size() && !rest_.empty() && !row_.failed(); ++i) {
      const TimeFormatNode& piece = pieces_[i];
      const bool is_field = piece.number != nullptr || piece.word != nullptr;
      if (is_field || i == 0) skip_blanks();
      if (!is_field) {
        for (const char c : piece.text) skip(c);
        continue;
      }
      piece.number != nullptr ? take_number(i) : take_word(piece);
      skipped_ = 0;
      skip_blanks();
    }
    return row_.failed() ? 0 : moment();
  }

 private:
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
    return next.number == nullptr && (next.word != nullptr || next.text.size() != 1 || !is_digit(next.text[0]));
  }

  // `count` receives the number of digits, which scales a fraction: .5 seconds is 500 milliseconds.
  int64_t take_digits(size_t index, size_t width, size_t* count = nullptr) {
    const std::string_view name = pieces_[index].number->name;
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

  void take_number(size_t index) {
    const TimeNumber& number = *pieces_[index].number;
    const std::string_view name = number.name;
    size_t count = 0;
    const auto fraction = [&](size_t digits) {
      const int64_t value = take_digits(index, digits, &count);
      read_.microsecond = static_cast<int64_t>(static_cast<double>(value) * std::pow(10, 6 - static_cast<double>(count)));
    };
    if (name == "Y,YYY") {
      const int64_t thousands = take_digits(index, 1);
      if (rest_.starts_with(',')) rest_.remove_prefix(1);
      read_.year = thousands * 1000 + take_digits(index, 3);
    } else if (name.starts_with('Y') || name == "IYYY" || name == "IYY" || name == "IY" || name == "I") {
      read_.year = take_digits(index, number.digits, &count);
      if (number.digits < 4 && count < 4) read_.year += years_before(read_.year);
    } else if (name == "MS") {
      fraction(3);
    } else if (name == "US" || name.starts_with("FF")) {
      fraction(name == "US" ? 6 : static_cast<size_t>(name[2] - '0'));
    } else if (name.starts_with("SSSS")) {
      const int64_t seconds = take_digits(index, 5);
      read_.hour = seconds / 3600;
      read_.minute = seconds / 60 % 60;
      read_.second = seconds % 60;
    } else if (name == "HH12" || name == "HH") {
      read_.hour = take_digits(index, 2);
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
        {"MM", &ReadTime::month},  {"DDD", &ReadTime::day_of_year}, {"DD", &ReadTime::day},
        {"HH24", &ReadTime::hour}, {"MI", &ReadTime::minute},       {"SS", &ReadTime::second},
        {"J", &ReadTime::julian},  {"IW", &ReadTime::iso_week},     {"ID", &ReadTime::iso_day},
    };
    const TimeNumber& number = *pieces_[index].number;
    const auto* const plain = std::ranges::find(kPlain, number.name, &Plain::name);
    if (plain != std::end(kPlain)) {
      read_.*plain->value = take_digits(index, number.name == "J" ? 7 : number.digits);
    } else if (number.name == "D" || number.name == "Q" || number.name == "W") {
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

  void take_word(const TimeFormatNode& piece) {
    letters_ = piece.letters;
    const std::string_view name = piece.word->name;
    if (name == "MONTH" || name == "MON") {
      read_.month = take_name(kMonthNames, name);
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
    return read_.month >= 1 && read_.month <= 12 && read_.day >= 1 &&
           read_.day <= detail::days_in_month(year, static_cast<int>(read_.month)) && read_.hour >= 0 && read_.hour < 24 &&
           read_.minute >= 0 && read_.minute < 60 && read_.second >= 0 && read_.second < 60;
  }

  int64_t moment() {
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
      row_.fail(SqlState::kDatetimeFieldOverflow, fmt::format("date/time field value out of range: \"{}\"", text_));
      return 0;
    }
    int64_t days = detail::days_of({.year = year, .month = static_cast<int>(read_.month), .day = static_cast<int>(read_.day)});
    if (read_.day_of_year > 0) days = detail::days_of({.year = year, .month = 1, .day = 1}) + read_.day_of_year - 1;
    if (read_.julian > 0) days = read_.julian - detail::kJulianOf1970;
    if (read_.iso_week > 0) {
      const int64_t fourth = detail::days_of({.year = year, .month = 1, .day = 4});
      days = fourth - detail::weekday_of(fourth) + (read_.iso_week - 1) * 7 + read_.iso_day - 1;
    }
    if (days < detail::kDaysMin || days > detail::kDaysMax) {
      row_.fail(SqlState::kDatetimeFieldOverflow, fmt::format("date/time field value out of range: \"{}\"", text_));
      return 0;
    }
    return days * detail::kDayUs + read_.hour * detail::kHourUs + read_.minute * detail::kMinuteUs +
           read_.second * detail::kSecondUs + read_.microsecond;
  }

  const std::vector<TimeFormatNode>& pieces_;
  std::string_view text_;
  std::string_view rest_;
  Row& row_;
  ReadTime read_;
  LetterCase letters_ = LetterCase::kUpper;  // of the current word, for error messages
  int skipped_ = 0;                          // skipped blanks that the pattern has not matched yet
};

struct ToTimestamp {
  int64_t operator()(std::string_view text, std::string_view pattern, Row& row) {
    if (pattern != known) {
      known = pattern;
      pieces = read_time_pattern(pattern);
    }
    return TimeReader(pieces, text, row).read();
  }
  std::string known;
  std::vector<TimeFormatNode> pieces;
};
struct ToDate : ToTimestamp {
  int32_t operator()(std::string_view text, std::string_view pattern, Row& row) {
    return static_cast<int32_t>(detail::floor_days(ToTimestamp::operator()(text, pattern, row)));
  }
};
struct ToTimestampInZone : ToTimestamp {
  int64_t operator()(std::string_view text, std::string_view pattern, Row& row) {
    return zone.to_utc(ToTimestamp::operator()(text, pattern, row));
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
