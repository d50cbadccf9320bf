#include "weir/command/units.h"

#include <charconv>
#include <cmath>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"

namespace weir::command {

namespace {

constexpr int64_t kSecondMs = 1000;
constexpr int64_t kMinuteMs = 60 * kSecondMs;
constexpr int64_t kHourMs = 60 * kMinuteMs;
constexpr int64_t kDayInMs = 24 * kHourMs;

bool take_letter(std::string_view& text, char c) {
  if (!text.starts_with(c)) return false;
  text.remove_prefix(1);
  return true;
}

int64_t unit_ms(std::string_view unit, bool is_iso, bool after_t) {
  if (is_iso) {
    if (!after_t) return unit == "D" ? kDayInMs : unit == "W" ? 7 * kDayInMs : 0;
    return unit == "H" ? kHourMs : unit == "M" ? kMinuteMs : unit == "S" ? kSecondMs : 0;
  }
  if (unit == "ms") return 1;
  return unit == "s" ? kSecondMs : unit == "m" || unit == "min" ? kMinuteMs : unit == "h" ? kHourMs : unit == "d" ? kDayInMs : 0;
}

// A number that is not below 0, off the front of `text`; "nan" is none.
std::optional<double> take_number(std::string_view& text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || !(number >= 0)) return std::nullopt;
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  return number;
}

std::optional<int64_t> timespan_of(std::string_view text) {
  const bool is_iso = take_letter(text, 'P');
  bool after_t = false;
  double total = 0;
  bool has_part = false;
  while (!text.empty()) {
    if (is_iso && !after_t && take_letter(text, 'T')) {
      after_t = true;
      continue;
    }
    const auto number = take_number(text);
    if (!number) return std::nullopt;
    size_t letters = 0;
    while (letters < text.size() && (text[letters] < '0' || text[letters] > '9') && (!is_iso || letters == 0)) ++letters;
    const std::string_view word = text.substr(0, letters);
    const int64_t unit = is_iso ? unit_ms(word, true, after_t) : unit_ms(ascii_lower(word), false, false);
    if (unit == 0) return std::nullopt;
    text.remove_prefix(letters);
    total += *number * static_cast<double>(unit);
    has_part = true;
  }
  if (!has_part || total > static_cast<double>(kTimespanMaxMs)) return std::nullopt;
  return static_cast<int64_t>(total);
}

template <typename Number>
std::optional<Number> number_of(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  Number number{};
  const char* const end = text.data() + text.size();
  std::from_chars_result read{};
  if constexpr (std::is_floating_point_v<Number>) {
    read = std::from_chars(text.data(), end, number);
    if (!std::isfinite(number)) return std::nullopt;
  } else {
    const bool is_hex = text.starts_with("0x") || text.starts_with("0X");
    read = std::from_chars(text.data() + (is_hex ? 2 : 0), end, number, is_hex ? 16 : 10);
  }
  if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  return number;
}

template <typename Number>
std::string what_is_wanted(NumberRange<Number> range) {
  const std::string what = std::is_floating_point_v<Number> ? "a number" : "an integer";
  const bool has_min = range.min > std::numeric_limits<Number>::lowest() || range.min == Number{};
  const bool has_max = range.max < std::numeric_limits<Number>::max();
  if (has_min && has_max) return fmt::format("{} from {} to {}", what, range.min, range.max);
  if (has_min) return fmt::format("{} of at least {}", what, range.min);
  return has_max ? fmt::format("{} of at most {}", what, range.max) : what;
}

}  // namespace

template <typename Number>
Result<Number> parse_number(std::string_view text, NumberRange<Number> range) {
  const std::optional<Number> number = number_of<Number>(text);
  if (number && *number >= range.min && *number <= range.max) return *number;
  return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is not {}", text, what_is_wanted(range)));
}
template Result<uint64_t> parse_number(std::string_view, NumberRange<uint64_t>);
template Result<uint32_t> parse_number(std::string_view, NumberRange<uint32_t>);
template Result<uint16_t> parse_number(std::string_view, NumberRange<uint16_t>);
template Result<int64_t> parse_number(std::string_view, NumberRange<int64_t>);
template Result<int32_t> parse_number(std::string_view, NumberRange<int32_t>);
template Result<int16_t> parse_number(std::string_view, NumberRange<int16_t>);
template Result<double> parse_number(std::string_view, NumberRange<double>);

Result<int64_t> parse_timespan(std::string_view text) {
  if (const auto ms = timespan_of(text)) return *ms;
  return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is not a valid duration; examples: 90m, 2h30m, 1d, PT1H30M", text));
}

Result<uint64_t> parse_byte_count(std::string_view text) {
  constexpr std::pair<std::string_view, double> kUnits[] = {{"", 1}, {"b", 1}, {"k", 1 << 10}, {"kib", 1 << 10}, {"m", 1 << 20}, {"mib", 1 << 20}, {"g", 1 << 30}, {"gib", 1 << 30}};
  std::string_view rest = text;
  const auto number = take_number(rest);
  const std::string word = ascii_lower(rest);
  for (const auto& [unit, factor] : kUnits) {
    if (number && word == unit && *number * factor <= static_cast<double>(kByteCountMax)) return static_cast<uint64_t>(*number * factor);
  }
  return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is not a valid size; examples: 4096, 16k, 1m, 2g", text));
}

}  // namespace weir::command
