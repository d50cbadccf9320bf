// to_char for timestamps and intervals. A pattern is parsed into pieces once and applied to each row.
#include <algorithm>
#include <charconv>
#include <cstdlib>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/time_pattern.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/infinity.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/zoned_text.h"

namespace weir::columnar {
namespace {

using enum TypeKind;
using detail::kDayUs;

std::string_view ordinal_of(int64_t number, bool is_uppercase) {
  number = std::abs(number);
  const int64_t last = number % 10;
  if (number / 10 % 10 == 1 || last == 0 || last > 3) return is_uppercase ? "TH" : "th";
  constexpr std::string_view kSmall[] = {"st", "nd", "rd"}, kCapital[] = {"ST", "ND", "RD"};
  return is_uppercase ? kCapital[last - 1] : kSmall[last - 1];
}

void append_padded_number(int64_t value, size_t digits, std::string& out) {
  char text[20];
  const auto length = static_cast<size_t>(std::to_chars(text, text + sizeof text, value).ptr - text);
  if (length < digits) out.append(digits - length, '0');
  out.append(text, length);
}

// The length of time during which the output of a piece stays the same. Each such length divides the longer ones.
int64_t resolution_us_of(const TimeFormatNode& piece) {
  if (piece.word != nullptr) return detail::kHourUs;  // AM, PM
  const std::string_view name = piece.number == nullptr ? "" : piece.number->name;
  if (name == "MS" || name == "US" || name.starts_with("FF")) return 1;
  if (name.starts_with("SS")) return detail::kSecondUs;
  return name == "MI" ? detail::kMinuteUs : name.starts_with("HH") ? detail::kHourUs : kDayUs;
}

void write_piece(const TimeFormatNode& piece, const DateTimeFields& at, std::string& out) {
  if (piece.number != nullptr) {
    const int64_t value = piece.number->value(at);
    // In days and fractions of a second, PostgreSQL counts the sign as a digit.
    const std::string_view name = piece.number->name;
    const bool has_extra_sign = value < 0 && name != "DD" && name != "MS" && name != "US" && !name.starts_with("FF");
    if (name == "Y,YYY")
      out += fmt::format("{},{:03}", value / 1000, value % 1000);
    else if (value >= 0)
      append_padded_number(value, piece.is_padded ? piece.number->digits : 0, out);
    else
      out += fmt::format("{:0{}}", value, piece.is_padded ? piece.number->digits + (has_extra_sign ? 1 : 0) : 0);
    if (!piece.ordinal.empty()) out += ordinal_of(value, piece.ordinal == "TH");
  } else if (piece.word != nullptr) {
    const std::string_view word = piece.word->value(at);
    for (size_t i = 0; i < word.size(); ++i) {
      const bool is_uppercase = piece.letters == LetterCase::kUpper || (piece.letters == LetterCase::kCapitalized && i == 0);
      out += is_uppercase ? ascii_upper(word[i]) : ascii_lower(word[i]);
    }
    if (piece.is_padded && !word.empty() && word.size() < piece.word->width) out.append(piece.word->width - word.size(), ' ');
  } else {
    out += piece.text;
  }
}

// The rows of a batch are usually close in time, so the text of one row often serves the next.
template <bool has_zone>
class ToChar {
 public:
  bool operator()(int64_t moment, std::string_view pattern, std::string& out) {
    if (pattern.empty() || is_infinite_time(moment)) return false;
    if (pattern != pattern_) read(pattern);
    if (has_zone && !period_.contains(moment)) enter_period(moment);
    const int64_t local = ZoneConverter::saturating_sum(moment, period_.offset_us);
    if (local < text_begin_ || local >= text_end_) format(local);
    out += text_;
    return true;
  }

 private:
  void read(std::string_view pattern) {
    pattern_ = pattern;
    pieces_ = read_time_pattern(pattern);
    resolution_us_ = kDayUs;
    for (const TimeFormatNode& piece : pieces_) resolution_us_ = std::min(resolution_us_, resolution_us_of(piece));
    text_end_ = INT64_MIN;
  }
  void enter_period(int64_t moment) {
    period_ = session_zone().period_at(moment);
    const int64_t offset_us = period_.offset_us - period_.offset_us % detail::kMinuteUs;
    zone_ = {session_zone().abbreviation_at(moment), offset_text(offset_us), offset_text(offset_us, true)};
    text_end_ = INT64_MIN;
  }
  void format(int64_t local) {
    const int64_t days = detail::floor_days(local);
    const DateTimeFields at{detail::civil_of(days), days, local - days * kDayUs, has_zone ? &zone_ : nullptr};
    text_.clear();
    for (const TimeFormatNode& piece : pieces_) write_piece(piece, at, text_);
    text_begin_ = local - at.time_us % resolution_us_;
    text_end_ = ZoneConverter::saturating_sum(text_begin_, resolution_us_);
  }

  std::string pattern_;
  std::vector<TimeFormatNode> pieces_;
  int64_t resolution_us_ = 1;
  ZonePeriod period_;
  ZoneFields zone_;
  std::string text_;  // for the local times in [text_begin_, text_end_)
  int64_t text_begin_ = 0;
  int64_t text_end_ = INT64_MIN;
};

// Whether the piece applies to an interval, which has no calendar position.
bool has_interval(const TimeFormatNode& piece) {
  constexpr std::string_view kParts[] = {"YYYY", "YYY", "YY", "Y",  "MM", "DD", "HH24",
                                         "HH12", "HH",  "MI", "SS", "MS", "US", "SSSS"};
  constexpr std::string_view kWordParts[] = {"AM", "PM", "A.M.", "P.M.", "RM", "TZM"};
  if (piece.word != nullptr) return std::ranges::find(kWordParts, piece.word->name) != std::end(kWordParts);
  if (piece.number == nullptr) return true;
  const std::string_view name = piece.number->name;
  return std::ranges::find(kParts, name) != std::end(kParts) ||
         ((name.starts_with("FF") || name == "SSSSS" || name == "Y,YYY") && handles_edge_cases());
}

struct IntervalToChar {
  bool operator()(Interval value, std::string_view pattern, std::string& out, Row& row) {
    if (pattern.empty()) return false;
    if (pattern != known) {
      known = pattern;
      pieces = read_time_pattern(pattern);
    }
    if (!std::ranges::all_of(pieces, has_interval)) {
      row.fail(SqlState::kInvalidDatetimeFormat, "invalid format specification for an interval value");
      return false;
    }
    const DateTimeFields at{.date = {.year = value.months / 12, .month = value.months % 12, .day = value.days},
                            .days = 0,
                            .time_us = value.microseconds,
                            .is_interval = true};
    for (const TimeFormatNode& piece : pieces) write_piece(piece, at, out);
    return true;
  }
  std::string known;
  std::vector<TimeFormatNode> pieces;
};

constexpr Function kTimeFormats[] = {
    {"to_char", {kInterval, kText}, kText, each_with<IntervalToChar>},
    {"to_char", {kTimestamp, kText}, kText, each_with<ToChar<false>>, false},
    {"to_char", {kTimestamptz, kText}, kText, each_with<ToChar<true>>, false},
};

}  // namespace

std::span<const Function> time_format_functions() { return kTimeFormats; }

}  // namespace weir::columnar
