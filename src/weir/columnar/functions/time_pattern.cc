#include "weir/columnar/functions/time_pattern.h"

#include <algorithm>
#include <optional>
#include <type_traits>

#include "weir/base/text.h"
#include "weir/columnar/functions/characters.h"

namespace weir::columnar {

namespace {

constexpr std::string_view kRoman[] = {"I", "II", "III", "IV", "V", "VI", "VII", "VIII", "IX", "X", "XI", "XII"};

// A name precedes any name that is its prefix.
constexpr TimeNumber kTimeNumbers[] = {
    {"Y,YYY", 4, [](const DateTimeFields& at) { return at.year(); }},
    {"YYYY", 4, [](const DateTimeFields& at) { return at.year(); }},
    {"YYY", 3, [](const DateTimeFields& at) { return at.year() % 1000; }},
    {"YY", 2, [](const DateTimeFields& at) { return at.year() % 100; }},
    {"Y", 1, [](const DateTimeFields& at) { return at.year() % 10; }},
    {"IYYY", 4, [](const DateTimeFields& at) { return era_year(at.iso_year()); }},
    {"IYY", 3, [](const DateTimeFields& at) { return era_year(at.iso_year()) % 1000; }},
    {"IY", 2, [](const DateTimeFields& at) { return era_year(at.iso_year()) % 100; }},
    {"IW", 2, [](const DateTimeFields& at) { return at.iso_week(); }},
    {"IDDD", 3, [](const DateTimeFields& at) { return (at.iso_week() - 1) * 7 + detail::weekday_of(at.days) + 1; }},
    {"ID", 1, [](const DateTimeFields& at) { return int64_t{detail::weekday_of(at.days)} + 1; }},
    {"I", 1, [](const DateTimeFields& at) { return era_year(at.iso_year()) % 10; }},
    {"MM", 2, [](const DateTimeFields& at) { return int64_t{at.date.month}; }},
    {"MI", 2, [](const DateTimeFields& at) { return at.time_us % detail::kHourUs / detail::kMinuteUs; }},
    {"MS", 3, [](const DateTimeFields& at) { return at.time_us % detail::kSecondUs / 1000; }},
    {"US", 6, [](const DateTimeFields& at) { return at.time_us % detail::kSecondUs; }},
    {"FF1", 1, [](const DateTimeFields& at) { return at.time_us % detail::kSecondUs / 100'000; }},
    {"FF2", 2, [](const DateTimeFields& at) { return at.time_us % detail::kSecondUs / 10'000; }},
    {"FF3", 3, [](const DateTimeFields& at) { return at.time_us % detail::kSecondUs / 1000; }},
    {"FF4", 4, [](const DateTimeFields& at) { return at.time_us % detail::kSecondUs / 100; }},
    {"FF5", 5, [](const DateTimeFields& at) { return at.time_us % detail::kSecondUs / 10; }},
    {"FF6", 6, [](const DateTimeFields& at) { return at.time_us % detail::kSecondUs; }},
    {"DDD", 3, [](const DateTimeFields& at) { return at.day_of_year(); }},
    {"DD", 2, [](const DateTimeFields& at) { return int64_t{at.date.day}; }},
    {"D", 1, [](const DateTimeFields& at) { return int64_t{(detail::weekday_of(at.days) + 1) % 7 + 1}; }},
    {"HH24", 2, [](const DateTimeFields& at) { return at.hour(); }},
    {"HH12", 2, [](const DateTimeFields& at) { return at.hour() % 12 == 0 ? 12 : at.hour() % 12; }},
    {"HH", 2, [](const DateTimeFields& at) { return at.hour() % 12 == 0 ? 12 : at.hour() % 12; }},
    {"SSSSS", 1, [](const DateTimeFields& at) { return at.time_us / detail::kSecondUs; }},
    {"SSSS", 1, [](const DateTimeFields& at) { return at.time_us / detail::kSecondUs; }},
    {"SS", 2, [](const DateTimeFields& at) { return at.time_us % detail::kMinuteUs / detail::kSecondUs; }},
    {"WW", 2, [](const DateTimeFields& at) { return (at.day_of_year() - 1) / 7 + 1; }},
    {"W", 1, [](const DateTimeFields& at) { return int64_t{(at.date.day - 1) / 7 + 1}; }},
    {"CC", 2, [](const DateTimeFields& at) { return at.century(); }},
    {"Q", 1, [](const DateTimeFields& at) { return int64_t{(at.date.month + 2) / 3}; }},
    {"J", 1, [](const DateTimeFields& at) { return at.days + detail::kJulianOf1970; }},
};

std::string_view long_offset_of(const DateTimeFields& at) {
  return at.zone == nullptr ? std::string_view("+00:00") : at.zone->long_offset;
}

// The month of an interval is from -11 to 11. As in PostgreSQL, negative months count back from December.
std::string_view roman_month_of(const DateTimeFields& at) {
  if (at.date.month == 0 && at.date.year == 0) return {};
  const int whole_year = at.date.year > 0 ? 12 : -12;
  const int month = at.date.month == 0 ? whole_year : at.date.month;
  return kRoman[month > 0 ? month - 1 : month + 12];
}

constexpr TimeWord kTimeWords[] = {
    {"MONTH", 9, [](const DateTimeFields& at) { return kMonthNames[at.date.month - 1]; }},
    {"MON", 3, [](const DateTimeFields& at) { return kMonthNames[at.date.month - 1].substr(0, 3); }},
    {"DAY", 9, [](const DateTimeFields& at) { return kWeekdayNames[detail::weekday_of(at.days)]; }},
    {"DY", 3, [](const DateTimeFields& at) { return kWeekdayNames[detail::weekday_of(at.days)].substr(0, 3); }},
    {"RM", 4, roman_month_of},
    {"A.M.", 0, [](const DateTimeFields& at) { return std::string_view(at.hour() < 12 ? "A.M." : "P.M."); }},
    {"P.M.", 0, [](const DateTimeFields& at) { return std::string_view(at.hour() < 12 ? "A.M." : "P.M."); }},
    {"AM", 0, [](const DateTimeFields& at) { return std::string_view(at.hour() < 12 ? "AM" : "PM"); }},
    {"PM", 0, [](const DateTimeFields& at) { return std::string_view(at.hour() < 12 ? "AM" : "PM"); }},
    {"B.C.", 0, [](const DateTimeFields& at) { return std::string_view(at.date.year <= 0 ? "B.C." : "A.D."); }},
    {"A.D.", 0, [](const DateTimeFields& at) { return std::string_view(at.date.year <= 0 ? "B.C." : "A.D."); }},
    {"BC", 0, [](const DateTimeFields& at) { return std::string_view(at.date.year <= 0 ? "BC" : "AD"); }},
    {"AD", 0, [](const DateTimeFields& at) { return std::string_view(at.date.year <= 0 ? "BC" : "AD"); }},
    {"TZH", 0, [](const DateTimeFields& at) { return long_offset_of(at).substr(0, long_offset_of(at).find(':')); }},
    {"TZM", 0, [](const DateTimeFields& at) { return long_offset_of(at).substr(long_offset_of(at).find(':') + 1); }},
    {"TZ", 0, [](const DateTimeFields& at) { return at.zone == nullptr ? std::string_view() : at.zone->abbreviation; }},
    {"OF", 0, [](const DateTimeFields& at) { return at.zone == nullptr ? std::string_view("+00") : at.zone->offset; }},
};

// The letter case in which `text` starts with `name`, or nullopt if it does not.
std::optional<LetterCase> written_as(std::string_view text, std::string_view name, bool is_word) {
  if (text.size() < name.size()) return std::nullopt;
  const auto all = [&](size_t from, char (*letter)(char)) {
    for (size_t i = from; i < name.size(); ++i) {
      if (text[i] != letter(name[i])) return false;
    }
    return true;
  };
  if (all(0, ascii_upper)) return LetterCase::kUpper;
  if (all(0, ascii_lower)) return LetterCase::kLower;
  return is_word && text[0] == name[0] && all(1, ascii_lower) ? std::optional(LetterCase::kCapitalized) : std::nullopt;
}

template <typename Pattern, size_t count>
const Pattern* pattern_at(std::string_view text, const Pattern (&patterns)[count], LetterCase& letters) {
  for (const Pattern& pattern : patterns) {
    if (const auto written = written_as(text, pattern.name, std::is_same_v<Pattern, TimeWord>)) {
      letters = *written;
      return &pattern;
    }
  }
  return nullptr;
}

bool take_prefix(std::string_view& text, std::string_view prefix) {
  const auto written = written_as(text, prefix, false);
  if (written) text.remove_prefix(prefix.size());
  return written.has_value();
}

}  // namespace

std::vector<TimeFormatNode> read_time_pattern(std::string_view rest) {
  std::vector<TimeFormatNode> pieces;
  while (!rest.empty()) {
    TimeFormatNode piece;
    for (;;) {
      if (take_prefix(rest, "FM"))
        piece.is_padded = false;
      else if (!take_prefix(rest, "FX") && !take_prefix(rest, "TM"))
        break;
    }
    piece.word = pattern_at(rest, kTimeWords, piece.letters);
    if (piece.word == nullptr) piece.number = pattern_at(rest, kTimeNumbers, piece.letters);
    if (piece.word != nullptr || piece.number != nullptr) {
      rest.remove_prefix(piece.word != nullptr ? piece.word->name.size() : piece.number->name.size());
      for (const std::string_view ordinal : {"TH", "th"}) {
        if (!rest.starts_with(ordinal)) continue;
        piece.ordinal = ordinal;
        rest.remove_prefix(ordinal.size());
        break;
      }
    } else if (!rest.empty()) {
      piece.text = take_pattern_literal(rest);
    }
    pieces.push_back(std::move(piece));
  }
  return pieces;
}

}  // namespace weir::columnar
