// Parses dates, times and timestamps. Intervals are in interval_parse.cc.
#include <algorithm>
#include <cstring>
#include <iterator>
#include <string>

#include "weir/base/text.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/date_fields.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/time_text.h"
#include "weir/columnar/time/zoned_text.h"

namespace weir::columnar {

namespace {

using detail::CivilDate;
using detail::days_in_month;
using detail::days_of;
using detail::kDayUs;
using detail::kHourUs;
using detail::kMinuteUs;
using detail::kSecondUs;

using detail::kDateDaysMax;
using detail::kDaysMax;
using detail::kDaysMin;

struct Moment {
  int64_t days = 0;
  int64_t time_us = 0;               // since midnight
  std::optional<int64_t> offset_us;  // east of Greenwich
};

// On the last day, an offset can move the time beyond 64 bits.
bool fits_timestamptz(const Moment& moment) {
  return moment.days >= kDaysMin && moment.days <= kDaysMax &&
         __int128{moment.days} * kDayUs + moment.time_us - moment.offset_us.value_or(0) < INT64_MAX;
}

// Consumes a string from the front. The failure flag is sticky.
class TimeScanner {
 public:
  explicit TimeScanner(std::string_view text) : at_(text.data()), end_(text.data() + text.size()) {
    while (at_ != end_ && is_space(*at_)) ++at_;
    while (at_ != end_ && is_space(end_[-1])) --end_;
  }

  bool is_done() const { return at_ == end_; }
  bool failed() const { return failed_; }
  char next() const { return at_ == end_ ? '\0' : *at_; }
  bool take(char c) {
    if (next() != c || is_done()) return false;
    ++at_;
    return true;
  }
  bool take(std::string_view word) {
    if (!std::string_view(at_, end_).starts_with(word)) return false;
    at_ += word.size();
    return true;
  }
  void require(bool holds) { failed_ = failed_ || !holds; }
  // Records a field that is syntactically valid but out of range.
  void require_in_range(bool holds) { is_out_of_range_ = is_out_of_range_ || !holds; }
  bool is_out_of_range() const { return is_out_of_range_; }
  size_t left() const { return static_cast<size_t>(end_ - at_); }
  void go_back_to(size_t left) { at_ = end_ - left; }
  // Consumes letters and returns them in lowercase.
  std::string word() {
    std::string word;
    for (; is_letter(next()); ++at_) word += static_cast<char>(*at_ | 0x20);
    return word;
  }
  bool is_at_letter() const { return is_letter(next()); }
  void skip_spaces() {
    while (take(' ')) {
    }
  }
  size_t count_digits() const {
    return static_cast<size_t>(std::find_if_not(at_, end_, [](char c) { return is_digit(c); }) - at_);
  }
  // Consumes a number of `least` to `most` digits.
  int64_t number(size_t least, size_t most) {
    int64_t value = 0;
    size_t count = 0;
    for (; count < most && is_digit(next()); ++count) value = value * 10 + (*at_++ - '0');
    require(count >= least);
    return value;
  }
  // Consumes fractional seconds and returns microseconds. Halves round to even, as in PostgreSQL.
  int64_t fraction_us() {
    int64_t value = 0;
    int64_t unit = kSecondUs;
    require(is_digit(next()));
    for (; unit > 1 && is_digit(next()); unit /= 10) value = value * 10 + (*at_++ - '0');
    value *= unit;
    if (!is_digit(next())) return value;
    const int first = *at_++ - '0';
    bool is_half = first == 5;
    for (; is_digit(next()); ++at_) is_half = is_half && *at_ == '0';
    return value + (is_half ? value % 2 : first >= 5 ? 1 : 0);
  }

 private:
  static bool is_space(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }
  static bool is_digit(char c) { return c >= '0' && c <= '9'; }
  static bool is_letter(char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; }

  const char* at_;
  const char* end_;
  bool failed_ = false;
  bool is_out_of_range_ = false;
};

void take_separator(TimeScanner& from) {
  from.require(from.take('-') || from.take('/') || from.take('.') || from.take(',') || from.next() == ' ');
  from.skip_spaces();
}

int64_t read_year(TimeScanner& from) {
  const size_t digits = from.count_digits();
  const int64_t year = from.number(1, kYearDigitsMax);
  return digits > 2 ? year : year_with_century(year);
}

int read_month_word(TimeScanner& from) {
  const int month = month_named(from.word());
  from.require(month != 0);
  return month;
}

// "Jan 5, 2026", "5 Jan 2026", "1/5/2026". If both are numbers, DateStyle gives their order.
CivilDate read_textual_date(TimeScanner& from) {
  CivilDate date;
  if (from.is_at_letter()) {
    date.month = read_month_word(from);
    take_separator(from);
    date.day = static_cast<int>(from.number(1, 2));
  } else {
    const int first = static_cast<int>(from.number(1, 2));
    take_separator(from);
    const bool has_name = from.is_at_letter();
    const int second = has_name ? read_month_word(from) : static_cast<int>(from.number(1, 2));
    const bool is_day_first = has_name || TimeZoneScope::current().is_day_first;
    date.month = is_day_first ? second : first;
    date.day = is_day_first ? first : second;
  }
  take_separator(from);
  date.year = read_year(from);
  return date;
}

// "2026-03-29", "20260329", "2026/3/29", "2026-Mar-29"
CivilDate read_date(TimeScanner& from) {
  CivilDate date;
  const size_t digits = from.count_digits();
  if (digits <= 2) return read_textual_date(from);
  const bool is_compact = digits == 8;
  date.year = from.number(is_compact ? 4 : 3, is_compact ? 4 : kYearDigitsMax);
  const char separator = from.next();
  from.require(is_compact || from.take('-') || from.take('/') || from.take('.'));
  if (!is_compact && from.is_at_letter())
    date.month = read_month_word(from);
  else
    date.month = static_cast<int>(from.number(is_compact ? 2 : 1, 2));
  from.require(is_compact || from.take(separator));
  date.day = static_cast<int>(from.number(is_compact ? 2 : 1, 2));
  return date;
}

// "01:30", "01:30:00.5", "013000". `is_lenient` also accepts "1:2:3" and "0:30 AM", which a timestamp does not: stored views
// depend on which rows fail.
int64_t read_clock(TimeScanner& from, bool is_lenient = false) {
  const bool is_compact = from.count_digits() >= 4;
  const int64_t hour = from.number(is_compact ? 2 : 1, 2);
  from.require(is_compact || from.take(':'));
  const size_t least_digits = is_lenient && !is_compact ? 1 : 2;
  const int64_t minute = from.number(least_digits, 2);
  const bool has_seconds = is_compact ? from.count_digits() != 0 : from.take(':');
  const int64_t second = has_seconds ? from.number(least_digits, 2) : 0;
  const int64_t fraction = has_seconds && from.take('.') ? from.fraction_us() : 0;
  const int64_t time = hour * kHourUs + minute * kMinuteUs + second * kSecondUs + fraction;
  from.require_in_range(minute < 60 && second <= 60 && time <= kDayUs);  // 24:00 and leap seconds roll over
  const size_t before = from.left();
  from.skip_spaces();
  const bool is_afternoon = from.take("PM") || from.take("pm");
  if (!is_afternoon && !from.take("AM") && !from.take("am")) {
    from.go_back_to(before);
    return time;
  }
  from.require_in_range((is_lenient || hour >= 1) && hour <= 12);
  return time + ((is_afternoon ? 12 : 0) - (hour == 12 ? 12 : 0)) * kHourUs;
}

// "Z", "+02", "+02:00", "-0930", "UTC"
std::optional<int64_t> read_offset(TimeScanner& from) {
  constexpr int64_t kOffsetMaxUs = 16 * kHourUs;
  if (from.take('Z') || from.take('z') || from.take("UTC") || from.take("GMT")) return 0;
  const bool is_west = from.next() == '-';
  if (!from.take('+') && !from.take('-')) return std::nullopt;
  const bool is_compact = from.count_digits() == 4;
  int64_t offset = from.number(is_compact ? 2 : 1, 2) * kHourUs;
  for (int64_t unit = kMinuteUs; unit >= kSecondUs && (is_compact ? from.count_digits() != 0 : from.take(':')); unit /= 60) {
    const int64_t part = from.number(2, 2);
    from.require(part < 60);
    offset += part * unit;
  }
  from.require(offset < kOffsetMaxUs);
  return is_west ? -offset : offset;
}

// Sets `is_out_of_range` for valid syntax with a field out of range, such as February 30.
std::optional<Moment> parse_moment(std::string_view text, bool* is_out_of_range = nullptr) {
  TimeScanner from(text);
  if (from.is_at_letter()) {
    const size_t before = from.left();
    if (!is_weekday(from.word())) from.go_back_to(before);
    if (from.take(',') || from.next() == ' ') from.skip_spaces();
  }
  CivilDate date = read_date(from);
  Moment moment;
  const bool has_time = from.take('T') || from.take('t') || from.next() == ' ';
  from.skip_spaces();
  if (has_time && from.next() != 'B') {
    moment.time_us = read_clock(from);
    from.skip_spaces();
    moment.offset_us = read_offset(from);
    from.skip_spaces();
  }
  const bool is_bc = from.take("BC");
  from.require_in_range(date.year > 0);
  if (is_bc) date.year = 1 - date.year;
  if (from.failed() || !from.is_done()) return std::nullopt;
  from.require_in_range(date.month >= 1 && date.month <= 12 && date.day >= 1);
  if (!from.is_out_of_range()) from.require_in_range(date.day <= days_in_month(date.year, date.month));
  if (is_out_of_range != nullptr) *is_out_of_range = from.is_out_of_range();
  if (from.is_out_of_range()) return std::nullopt;
  moment.days = days_of(date);
  return moment;
}

// "2026-03-29Z", "2026-03-29+02:00", "2026-03-29 -05". As in PostgreSQL, a minus sign needs a space before it.
std::optional<Moment> parse_date_with_offset(std::string_view text) {
  text = trim(text);
  TimeScanner from(text);
  read_date(from);
  std::optional<Moment> moment = parse_moment(text.substr(0, text.size() - from.left()));
  if (!moment || from.next() == '-') return std::nullopt;
  from.skip_spaces();
  moment->offset_us = read_offset(from);
  return from.is_done() && !from.failed() ? moment : std::nullopt;
}

// A template for eight characters: "0000-00-" requires a digit wherever it has a 0.
struct Shape {
  uint64_t characters = 0;
  uint64_t room = 0;  // added to each byte, sets its high bit if the byte exceeds its maximum

  consteval explicit Shape(const char (&text)[9]) {
    for (int i = 0; i < 8; ++i) {
      characters |= uint64_t{static_cast<unsigned char>(text[i])} << (8 * i);
      room |= uint64_t{text[i] == '0' ? 0x76u : 0x7Fu} << (8 * i);
    }
  }
};

// Validates eight characters and decodes their two-digit numbers in parallel.
class Pairs {
 public:
  Pairs(const char* at, Shape shape) {
    constexpr uint64_t kHighest = 0x8080808080808080;
    uint64_t digits;
    std::memcpy(&digits, at, sizeof digits);
    digits ^= shape.characters;  // a digit becomes its value, and a separator 0
    fits_ = ((digits | (digits + shape.room)) & kHighest) == 0;
    pairs_ = digits * 10 + (digits >> 8);
  }
  bool fits() const { return fits_; }
  // The two-digit number that starts at character `at`.
  int operator[](int at) const { return static_cast<int>(pairs_ >> (8 * at) & 0xFF); }

 private:
  uint64_t pairs_;
  bool fits_;
};

// The start of the day that the first ten characters of `at` name, if they are a date such as "2026-12-18". Consecutive events
// usually have the same date.
std::optional<TimestampUs> parse_iso_day(const char* at) {
  struct Day {
    char text[10];
    TimestampUs begin;
  };
  constinit static thread_local Day last = {{'1', '9', '7', '0', '-', '0', '1', '-', '0', '1'}, 0};
  if (std::memcmp(at, last.text, sizeof last.text) == 0) return last.begin;
  const Pairs month(at, Shape("0000-00-")), day(at + 2, Shape("00-00-00"));
  if (!month.fits() || !day.fits()) return std::nullopt;
  const CivilDate date{.year = month[0] * 100 + month[2], .month = month[5], .day = day[6]};
  if (date.year == 0 || date.month < 1 || date.month > 12) return std::nullopt;
  if (date.day < 1 || date.day > days_in_month(date.year, date.month)) return std::nullopt;
  std::memcpy(last.text, at, sizeof last.text);
  last.begin = days_of(date) * kDayUs;
  return last.begin;
}

// A fast path for the format of almost every event: "2026-12-18T06:08:59.123Z", also with a space and without the Z. parse_moment
// handles everything else, including errors.
std::optional<TimestampUs> parse_common_iso(std::string_view text) {
  constexpr std::string_view kShape = "0000-00-00T00:00:00";
  if (text.ends_with('Z')) text.remove_suffix(1);
  if (text.size() < kShape.size()) return std::nullopt;
  const char* const at = text.data();
  const std::optional<TimestampUs> day = parse_iso_day(at);
  const Pairs clock(at + 11, Shape("00:00:00"));
  if (!day || (at[10] != 'T' && at[10] != ' ') || !clock.fits()) return std::nullopt;
  const int hour = clock[0], minute = clock[3], second = clock[6];
  if (hour > 23 || minute > 59 || second > 59) return std::nullopt;
  int64_t fraction = 0;
  const size_t digits = text.size() - kShape.size();
  if (digits != 0) {
    constexpr int64_t kUnits[] = {0,     0,   100'000, 10'000,
                                  1'000, 100, 10,      1};  // indexed by the length of the fraction, including the point
    if (at[kShape.size()] != '.' || digits < 2 || digits > 7) return std::nullopt;
    for (size_t i = kShape.size() + 1; i < text.size(); ++i) {
      const unsigned digit = static_cast<unsigned char>(at[i]) - unsigned{'0'};
      if (digit > 9) return std::nullopt;
      fraction = fraction * 10 + digit;
    }
    fraction *= kUnits[digits];
  }
  return *day + hour * kHourUs + minute * kMinuteUs + second * kSecondUs + fraction;
}

}  // namespace

bool is_time_out_of_range(std::string_view text) {
  bool is_out_of_range = false;
  parse_moment(text, &is_out_of_range);
  return is_out_of_range;
}

std::optional<int32_t> parse_date(std::string_view text) {
  const auto moment = parse_moment(text);
  if (!moment || moment->days < kDaysMin || moment->days > kDateDaysMax) return std::nullopt;
  return static_cast<int32_t>(moment->days);
}

std::optional<int64_t> parse_time_of_day(std::string_view text, bool* is_out_of_range) {
  TimeScanner from(text);
  if (!from.take('T')) from.take('t');
  const int64_t time = read_clock(from, true);
  from.skip_spaces();
  read_offset(from);
  if (!from.failed() && from.is_done()) {
    if (is_out_of_range != nullptr) *is_out_of_range = from.is_out_of_range();
    return from.is_out_of_range() ? std::nullopt : std::optional(time);
  }
  const std::optional<Moment> moment = text.contains(':') ? parse_moment(text, is_out_of_range) : std::nullopt;
  return moment ? std::optional(moment->time_us) : std::nullopt;
}

std::optional<int64_t> parse_timestamp(std::string_view text) {
  if (const auto usual = parse_common_iso(text)) return usual;
  const auto moment = parse_moment(text);
  if (!moment || moment->days < kDaysMin || moment->days > kDaysMax) return std::nullopt;
  return moment->days * kDayUs + moment->time_us;
}

std::optional<TimestampUs> parse_timestamptz(std::string_view text) {
  if (const auto usual = parse_common_iso(text)) return usual;
  const auto moment = parse_moment(text);
  if (!moment || !fits_timestamptz(*moment)) return std::nullopt;
  return moment->days * kDayUs + moment->time_us - moment->offset_us.value_or(0);
}

std::optional<WrittenTime> parse_written_time(std::string_view text, bool has_zone_names) {
  if (const auto usual = parse_common_iso(text))
    return WrittenTime{.local = *usual, .offset_us = text.ends_with('Z') ? std::optional<int64_t>(0) : std::nullopt};
  std::optional<Moment> moment = parse_moment(text);
  if (!moment && TimeZoneScope::current().has_dates_with_offset) moment = parse_date_with_offset(text);
  std::optional<TimeZone> zone;
  if (!moment && has_zone_names) {
    text = trim(text);
    const size_t space = text.rfind(' ');
    if (space == std::string_view::npos || !TimeScanner(text.substr(space)).is_at_letter()) return std::nullopt;
    moment = parse_moment(text.substr(0, space));
    if (moment && !moment->offset_us) zone = TimeZone::find(text.substr(space + 1));
    if (!zone) return std::nullopt;
  }
  if (!moment || !fits_timestamptz(*moment)) return std::nullopt;
  return WrittenTime{.local = moment->days * kDayUs + moment->time_us, .offset_us = moment->offset_us, .zone = std::move(zone)};
}

}  // namespace weir::columnar
