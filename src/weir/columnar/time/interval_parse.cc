// Parses intervals: "1 day 02:03:04", "2 months ago", "1.5 hours", "P1DT2H".
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>

#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/time_text.h"
#include "weir/columnar/time/time_unit.h"

namespace weir::columnar {

namespace {

using detail::kDayUs;
using detail::kHourUs;
using detail::kMinuteUs;
using detail::kSecondUs;

constexpr int kMonthDays = 30;  // for fractional months

// The length of each unit, indexed by TimeUnit.
constexpr Interval kLengths[] = {
    {.microseconds = 1},
    {.microseconds = 1000},
    {.microseconds = kSecondUs},
    {.microseconds = kMinuteUs},
    {.microseconds = kHourUs},
    {.days = 1},
    {.days = 7},
    {.months = 1},
    {.months = 3},
    {.months = 12},
    {.months = 120},
    {.months = 1200},
    {.months = 12'000},
};
constexpr const Interval& length_of(TimeUnit unit) { return kLengths[static_cast<size_t>(unit)]; }

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }

// A number split into its integer part and its fraction, both signed.
struct Quantity {
  int64_t whole = 0;
  double fraction = 0;
};

class IntervalReader {
 public:
  explicit IntervalReader(std::string_view text) : rest_(text) {}

  std::optional<Interval> read() {
    skip_spaces();
    if (take('P') || take('p')) {
      if (!read_designators()) return std::nullopt;
    } else if (!read_words()) {
      return std::nullopt;
    }
    return result();
  }

  std::optional<Interval> read_alternative() {
    using enum TimeUnit;
    if (!take('P') || rest_.empty()) return std::nullopt;
    if (!rest_.starts_with('T') && !read_fields({kYear, kMonth, kDay}, '-', 8)) return std::nullopt;
    if (take('T') && !read_fields({kHour, kMinute, kSecond}, ':', 6)) return std::nullopt;
    return rest_.empty() ? result() : std::nullopt;
  }

 private:
  // Up to three numbers with a separator, or all three as one number of `joined_digits`.
  bool read_fields(const std::array<TimeUnit, 3>& units, char separator, size_t joined_digits) {
    const bool is_joined = end_of_digits(0) == joined_digits && after_digits() != separator;
    for (const TimeUnit unit : units) {
      const auto quantity = number();
      if (!quantity) return false;
      if (is_joined) {
        add({quantity->whole / 10'000}, units[0]);
        add({quantity->whole / 100 % 100}, units[1]);
        add({quantity->whole % 100}, units[2]);
        return quantity->fraction == 0;
      }
      add(*quantity, unit);
      if (!take(separator)) return true;
    }
    return false;
  }

  // "1 day -02:03:04 ago"
  bool read_words() {
    take('@');
    bool is_ago = false;
    int parts = 0;
    for (skip_spaces(); !rest_.empty(); skip_spaces(), ++parts) {
      if (is_ago) return false;
      if (is_letter(rest_.front())) {
        is_ago = parts > 0 && word() == "ago";
        if (!is_ago) return false;
      } else if (!read_part()) {
        return false;
      }
    }
    if (is_ago) {
      months_ = -months_;
      days_ = -days_;
      microseconds_ = -microseconds_;
    }
    return parts > 0;
  }

  // A number with its unit, a clock time, "1-2" (a year and two months), days before a clock time, or seconds.
  bool read_part() {
    if (after_digits() == ':') return read_clock();
    if (after_digits() == '-') return read_years_and_months();
    const auto quantity = number();
    if (!quantity) return false;
    skip_spaces();
    if (!rest_.empty() && is_letter(rest_.front())) {
      const auto unit = find_time_unit(word());
      if (!unit || !is_duration_unit(*unit)) return false;
      add(*quantity, *unit);
      return true;
    }
    add(*quantity, rest_.empty() ? TimeUnit::kSecond : TimeUnit::kDay);
    return rest_.empty() || after_digits() == ':';
  }

  // "02:03:04.5", "02:03", and "03:04.5", which is minutes and seconds
  bool read_clock() {
    const bool is_negative = take('-');
    if (!is_negative) take('+');
    const auto first = number();
    if (!first || !take(':')) return false;
    const auto second = number();
    if (!second || second->whole >= 60 || is_signed_) return false;
    const bool is_minutes = second->fraction != 0;
    __int128 time = __int128{first->whole} * (is_minutes ? kMinuteUs : kHourUs) +
                    second->whole * (is_minutes ? kSecondUs : kMinuteUs) + std::llrint(second->fraction * kSecondUs);
    if (take(':')) {
      const auto third = number();
      if (!third || third->whole > 60 || is_minutes || is_signed_) return false;
      time += third->whole * kSecondUs + std::llrint(third->fraction * kSecondUs);
    }
    microseconds_ += is_negative ? -time : time;
    return first->fraction == 0;
  }

  bool read_years_and_months() {
    const bool is_negative = take('-');
    if (!is_negative) take('+');
    const auto years = number();
    if (!years || !take('-')) return false;
    const auto months = number();
    if (!months || months->whole >= 12 || months->fraction != 0 || years->fraction != 0 || is_signed_) return false;
    if (rest_.starts_with('-')) return false;  // a date
    const __int128 sum = __int128{years->whole} * 12 + months->whole;
    months_ += is_negative ? -sum : sum;
    return true;
  }

  // The ISO 8601 form after its P: "1Y2M3DT4H5M6.5S".
  bool read_designators() {
    bool is_time = false;
    bool is_empty = true;
    while (!rest_.empty()) {
      if (!is_time && take('T')) {
        is_time = true;
        is_empty = true;
        continue;
      }
      const auto quantity = number();
      if (!quantity || rest_.empty()) return false;
      const auto unit = designated(rest_.front(), is_time);
      if (!unit) return false;
      rest_.remove_prefix(1);
      add(*quantity, *unit);
      is_empty = false;
    }
    return !is_empty;
  }

  static std::optional<TimeUnit> designated(char letter, bool is_time) {
    switch (letter) {
      case 'Y': return is_time ? std::nullopt : std::optional(TimeUnit::kYear);
      case 'M': return is_time ? TimeUnit::kMinute : TimeUnit::kMonth;
      case 'W': return is_time ? std::nullopt : std::optional(TimeUnit::kWeek);
      case 'D': return is_time ? std::nullopt : std::optional(TimeUnit::kDay);
      case 'H': return is_time ? std::optional(TimeUnit::kHour) : std::nullopt;
      case 'S': return is_time ? std::optional(TimeUnit::kSecond) : std::nullopt;
      default: return std::nullopt;
    }
  }

  // Fractional years spill into months, fractional months into days, and fractional days into time.
  void add(const Quantity& quantity, TimeUnit named) {
    const Interval& unit = length_of(named);
    months_ += __int128{quantity.whole} * unit.months;
    days_ += __int128{quantity.whole} * unit.days;
    microseconds_ += __int128{quantity.whole} * unit.microseconds;
    if (quantity.fraction == 0) return;
    if (unit.months > 1) {
      months_ += std::llrint(quantity.fraction * unit.months);
      return;
    }
    const double days = quantity.fraction * (unit.months * kMonthDays + unit.days);
    days_ += static_cast<int64_t>(days);
    microseconds_ += std::llrint((days - std::trunc(days)) * static_cast<double>(kDayUs));
    microseconds_ += std::llrint(quantity.fraction * static_cast<double>(unit.microseconds));
  }

  std::optional<Interval> result() const {
    const auto fits = [](__int128 value, int64_t least, int64_t most) { return value >= least && value <= most; };
    if (!fits(months_, INT32_MIN, INT32_MAX) || !fits(days_, INT32_MIN, INT32_MAX)) return std::nullopt;
    if (!fits(microseconds_, INT64_MIN, INT64_MAX)) return std::nullopt;
    return Interval{static_cast<int32_t>(months_), static_cast<int32_t>(days_), static_cast<int64_t>(microseconds_)};
  }

  void skip_spaces() {
    while (!rest_.empty() && (rest_.front() == ' ' || (rest_.front() >= '\t' && rest_.front() <= '\r'))) rest_.remove_prefix(1);
  }
  bool take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  size_t end_of_digits(size_t from) const {
    return static_cast<size_t>(std::find_if_not(rest_.begin() + static_cast<ptrdiff_t>(std::min(from, rest_.size())), rest_.end(),
                                                [](char c) { return c >= '0' && c <= '9'; }) -
                               rest_.begin());
  }
  // The character after the next optional sign and digits.
  char after_digits() const {
    const size_t end = end_of_digits(rest_.starts_with('-') || rest_.starts_with('+') ? 1 : 0);
    return end < rest_.size() ? rest_[end] : '\0';
  }
  std::string word() {
    std::string letters;
    for (; !rest_.empty() && is_letter(rest_.front()); rest_.remove_prefix(1)) letters += static_cast<char>(rest_.front() | 0x20);
    return letters;
  }

  std::optional<Quantity> number() {
    const bool is_negative = take('-');
    is_signed_ = is_negative || take('+');
    const size_t end = end_of_digits(0);
    Quantity quantity;
    if (end != 0 && std::from_chars(rest_.data(), rest_.data() + end, quantity.whole).ec != std::errc()) return std::nullopt;
    size_t size = end;
    if (end < rest_.size() && rest_[end] == '.') {
      size = end_of_digits(end + 1);
      if (size > end + 1) std::from_chars(rest_.data() + end, rest_.data() + size, quantity.fraction);
      if (size == 1) return std::nullopt;
    }
    if (size == 0) return std::nullopt;
    rest_.remove_prefix(size);
    if (is_negative) quantity = {-quantity.whole, -quantity.fraction};
    return quantity;
  }

  std::string_view rest_;
  bool is_signed_ = false;  // the last number had a sign
  __int128 months_ = 0;
  __int128 days_ = 0;
  __int128 microseconds_ = 0;
};

}  // namespace

std::optional<Interval> parse_interval(std::string_view text) { return IntervalReader(text).read(); }

std::optional<Interval> parse_alternative_interval(std::string_view text) { return IntervalReader(text).read_alternative(); }

}  // namespace weir::columnar
