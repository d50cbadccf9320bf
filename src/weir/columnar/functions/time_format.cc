// to_char for timestamps and intervals. A pattern is parsed into pieces once and applied to each row.
#include <algorithm>
#include <cstdlib>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/time_pattern.h"
#include "weir/columnar/time/calendar.h"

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

void write_piece(const TimeFormatNode& piece, const DateTimeFields& at, std::string& out) {
  if (piece.number != nullptr) {
    const int64_t value = piece.number->value(at);
    // In days and fractions of a second, PostgreSQL counts the sign as a digit.
    const std::string_view name = piece.number->name;
    const bool has_extra_sign = value < 0 && name != "DD" && name != "MS" && name != "US";
    if (name == "Y,YYY")
      out += fmt::format("{},{:03}", value / 1000, value % 1000);
    else
      out += fmt::format("{:0{}}", value, piece.is_padded ? piece.number->digits + (has_extra_sign ? 1 : 0) : 0);
    if (!piece.ordinal.empty()) out += ordinal_of(value, piece.ordinal == "TH");
  } else if (piece.word != nullptr) {
    const std::string_view word = piece.word->value(at);
    for (size_t i = 0; i < word.size(); ++i) {
      const bool is_uppercase = piece.letters == LetterCase::kUpper || (piece.letters == LetterCase::kCapitalized && i == 0);
      out += is_uppercase ? ascii_upper(word[i]) : ascii_lower(word[i]);
    }
    if (piece.is_padded && word.size() < piece.word->width) out.append(piece.word->width - word.size(), ' ');
  } else {
    out += piece.text;
  }
}

template <bool has_zone>
struct ToChar {
  bool operator()(int64_t moment, std::string_view pattern, std::string& out) {
    if (pattern.empty()) return false;
    if (pattern != known) {
      known = pattern;
      pieces = read_time_pattern(pattern);
    }
    const int64_t days = detail::floor_days(moment);
    const DateTimeFields at{detail::civil_of(days), days, moment - days * kDayUs, has_zone};
    for (const TimeFormatNode& piece : pieces) write_piece(piece, at, out);
    return true;
  }
  std::string known;
  std::vector<TimeFormatNode> pieces;
};

// Whether the piece applies to an interval, which has no calendar position.
bool has_interval(const TimeFormatNode& piece) {
  constexpr std::string_view kParts[] = {"YYYY", "YYY", "YY", "Y",  "MM", "DD", "HH24",
                                         "HH12", "HH",  "MI", "SS", "MS", "US", "SSSS"};
  if (piece.word != nullptr) return piece.word->name.ends_with("M") || piece.word->name.ends_with("M.");  // AM, P.M.
  return piece.number == nullptr || std::ranges::find(kParts, piece.number->name) != std::end(kParts);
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
