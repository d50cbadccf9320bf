#include "weir/columnar/json/json_value.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <limits>

#include "weir/base/text.h"
#include "weir/columnar/array.h"
#include "weir/columnar/binary_text.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/power_of_ten.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/infinity.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/time_text.h"
#include "weir/columnar/time/zoned_text.h"

namespace weir::columnar::detail {

namespace {

bool is_json_digit(char c) { return c >= '0' && c <= '9'; }

// -?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?
bool is_json_number(std::string_view text) {
  const char* at = text.data();
  const char* const end = at + text.size();
  const auto digits = [&] {
    const char* const from = at;
    while (at != end && is_json_digit(*at)) ++at;
    return at != from;
  };
  if (at != end && *at == '-') ++at;
  const bool is_zero = at != end && *at == '0';
  const char* const whole = at;
  if (!digits() || (is_zero && at - whole > 1)) return false;
  if (at != end && *at == '.') {
    ++at;
    if (!digits()) return false;
  }
  if (at != end && (*at == 'e' || *at == 'E')) {
    ++at;
    if (at != end && (*at == '+' || *at == '-')) ++at;
    if (!digits()) return false;
  }
  return at == end;
}

// The fast path for integers: accepts only a sign and digits.
std::optional<int64_t> parse_json_integer(std::string_view token) {
  const bool is_negative = token.starts_with('-');
  const std::string_view digits = token.substr(is_negative ? 1 : 0);
  if (digits.empty() || (digits.front() == '0' && digits.size() > 1)) return std::nullopt;
  constexpr size_t kSafeDigits = 18;
  if (digits.size() > kSafeDigits) return parse_integer<int64_t>(token);
  int64_t value = 0;
  for (const char c : digits) {
    if (!is_json_digit(c)) return std::nullopt;
    value = value * 10 + (c - '0');
  }
  return is_negative ? -value : value;
}

// Also accepts a number that is too long only because of the zeros that end its fraction, as in a column of numeric(65,30).
std::optional<Numeric> parse_padded_numeric(std::string_view text) {
  if (const auto value = parse_numeric(text)) return value;
  if (!text.contains('.') || text.find_first_of("eE") != std::string_view::npos) return std::nullopt;
  return parse_numeric(text.substr(0, text.find_last_not_of('0') + 1));
}

// Accepts 3.0 and 1e3, but never rounds.
std::optional<int64_t> parse_integral_numeric(std::string_view text) {
  const auto parsed = parse_padded_numeric(text);
  if (!parsed) return std::nullopt;
  const Numeric value = trim_scale(*parsed);
  if (value.scale != 0 || value.units() < INT64_MIN || value.units() > INT64_MAX) return std::nullopt;
  return static_cast<int64_t>(value.units());
}

// In these functions a quoted number may have any form that PostgreSQL accepts, such as "+007" or ".5".
template <typename T>
bool add_integer(ColumnBuilder& into, std::string_view token, bool is_quoted = false) {
  auto value = parse_json_integer(token);
  if (!value && (is_quoted || is_json_number(token))) value = parse_integral_numeric(token);
  if (!value || *value < std::numeric_limits<T>::min() || *value > std::numeric_limits<T>::max()) return false;
  into.add(static_cast<T>(*value));
  return true;
}

bool add_decimal(ColumnBuilder& into, std::string_view token, bool is_quoted = false) {
  if (!is_quoted && !is_json_number(token)) return false;
  auto value = parse_padded_numeric(token);
  if (!value) return false;
  const Type& type = into.type();
  if (type.precision > 0) {
    if (value->scale != type.scale) {
      const auto rounded = round_to(*value, type.scale);
      if (!rounded) return false;
      value = *rounded;
    }
    const auto most = static_cast<__int128>(power_of_ten(std::min<int>(type.precision, kNumericDigitsMax)));
    if (value->units() >= most || value->units() <= -most) return false;
  }
  into.add(*value);
  return true;
}

template <typename Float>
bool add_float(ColumnBuilder& into, std::string_view token, bool is_quoted = false) {
  Float value = 0;
  if (!is_quoted && !is_json_number(token)) return false;
  if (token.starts_with('+') && !token.starts_with("+-")) token.remove_prefix(1);
  // from_chars also reads NaN and Infinity, which json_of writes as strings.
  const auto [end, error] = std::from_chars(token.data(), token.data() + token.size(), value);
  if (error != std::errc() || end != token.data() + token.size()) return false;
  into.add(double{value});
  return true;
}

// Base64, which JSON libraries and Kafka Connect write, or PostgreSQL's hex format. A backslash is not a symbol of base64, so no
// string has both meanings.
bool add_json_bytes(ColumnBuilder& into, std::string_view text) {
  if (text.starts_with("\\x")) {
    const Result<std::string> bytes = parse_bytea(text);
    if (bytes) into.add_text(*bytes);
    return bytes.has_value();
  }
  const std::optional<Bytes> bytes = base64_decode(text);
  if (bytes) into.add_text(as_text(*bytes));
  return bytes.has_value();
}

bool add_json_uuid(ColumnBuilder& into, std::string_view text) {
  const std::optional<std::string> bytes = parse_uuid(text);
  if (bytes) into.add_text(*bytes);
  return bytes.has_value();
}

// A possibly fractional number of units since 1970, or for a time since midnight.
bool add_epoch(ColumnBuilder& into, std::string_view token, EpochUnit unit) {
  int64_t unit_us = 0;
  switch (unit) {
    case EpochUnit::kNone: return false;
    case EpochUnit::kSeconds: unit_us = 1'000'000; break;
    case EpochUnit::kMilliseconds: unit_us = 1'000; break;
    case EpochUnit::kMicroseconds: unit_us = 1; break;
  }
  if (!is_json_number(token)) return false;
  int64_t integer = 0;
  const auto [end, error] = std::from_chars(token.data(), token.data() + token.size(), integer);
  __int128 time_us = __int128{integer} * unit_us;
  if (error != std::errc() || end != token.data() + token.size()) {
    const auto count = parse_numeric(token);
    if (!count) return false;
    const auto exact = multiply(*count, Numeric::of(unit_us));
    const auto whole = exact ? round_to(*exact, 0) : exact;
    if (!whole) return false;
    time_us = whole->units();
  }
  if (time_us < kTimestampMin || time_us >= kTimestampMax) return false;
  if (into.type().kind == TypeKind::kTime && (time_us < 0 || time_us > kDayUs)) return false;
  into.add(static_cast<int64_t>(time_us));
  return true;
}

template <typename T>
bool add_parsed(ColumnBuilder& into, const std::optional<T>& value) {
  if (value) into.add(*value);
  return value.has_value();
}

// Whether `text` starts with a date such as 04.03.2026 or 4/3/26, which has another meaning if the day comes first.
bool is_ambiguous_date(std::string_view text) {
  constexpr int kMonths = 12;
  if (text.size() > 2 && is_json_digit(text[0]) && is_json_digit(text[1]) && is_json_digit(text[2])) return false;
  int numbers[3] = {};
  size_t digits = 0;
  size_t at = text.find_first_of("0123456789");
  for (int& number : numbers) {
    if (digits > 2 || at >= text.size() || !is_json_digit(text[at])) return false;
    for (digits = 0; digits < 4 && at < text.size() && is_json_digit(text[at]); ++digits)
      number = number * 10 + (text[at++] - '0');
    at = text.find_first_not_of("./-, ", at);
  }
  return numbers[0] <= kMonths && numbers[1] <= kMonths && (numbers[0] != numbers[1] || digits <= 2);
}

// Adds a date with an offset but no time, such as "2000-01-01Z". Only a timestamptz uses the offset.
bool add_date_with_offset(ColumnBuilder& into, std::string_view text) {
  if (!TimeZoneScope::current().reads_dates_with_offset) return false;
  const std::optional<WrittenTime> time = parse_written_time(text, false);
  if (!time) return false;
  if (into.type().kind == TypeKind::kDate)
    into.add(static_cast<int32_t>(floor_days(time->local)));
  else
    into.add(into.type().kind == TypeKind::kTimestamp ? time->local : time->moment({}));
  return true;
}

}  // namespace

bool add_json_string(ColumnBuilder& into, std::string_view characters, EpochUnit unit) {
  switch (into.type().kind) {
    case TypeKind::kText: into.add_text(characters); return true;
    case TypeKind::kDate:
      return !is_ambiguous_date(characters) &&
             (add_parsed(into, parse_date(characters)) || add_parsed(into, parse_infinite_time<int32_t>(characters)) ||
              add_date_with_offset(into, characters));
    case TypeKind::kTimestamp:
      return !is_ambiguous_date(characters) &&
             (add_parsed(into, parse_timestamp(characters)) || add_epoch(into, characters, unit) ||
              add_parsed(into, parse_infinite_time<int64_t>(characters)) || add_date_with_offset(into, characters));
    case TypeKind::kTimestamptz:
      return !is_ambiguous_date(characters) &&
             (add_parsed(into, parse_timestamptz(characters)) || add_epoch(into, characters, unit) ||
              add_parsed(into, parse_infinite_time<int64_t>(characters)) || add_date_with_offset(into, characters));
    case TypeKind::kInterval: return add_parsed(into, parse_interval(characters));
    case TypeKind::kBoolean: return add_json_token(into, ascii_lower(characters), unit);
    case TypeKind::kSmallint: return add_integer<int16_t>(into, trim(characters), true);
    case TypeKind::kInteger: return add_integer<int32_t>(into, trim(characters), true);
    case TypeKind::kBigint: return add_integer<int64_t>(into, trim(characters), true);
    case TypeKind::kNumeric: return add_decimal(into, trim(characters), true);
    case TypeKind::kFloat4: return add_float<float>(into, trim(characters), true);
    case TypeKind::kFloat8: return add_float<double>(into, trim(characters), true);
    case TypeKind::kTime:  // "1230" could be a number of units, so it is never 12:30
      return characters.contains(':') ? add_parsed(into, parse_time_of_day(characters)) : add_epoch(into, characters, unit);
    case TypeKind::kUuid: return add_json_uuid(into, characters);
    case TypeKind::kBytea: return add_json_bytes(into, characters);
    default: return false;
  }
}

std::string_view json_value_hint(TypeKind kind, std::string_view json, EpochUnit unit) {
  const bool is_timestamp = kind == TypeKind::kTimestamp || kind == TypeKind::kTimestamptz;
  if (is_timestamp && unit == EpochUnit::kNone && is_json_number(trim(json, "\"")))
    return "; to read numbers as timestamps, set time_unit on the source";
  if (kind == TypeKind::kTime && unit == EpochUnit::kNone && is_json_number(trim(json, "\"")))
    return "; to read numbers as the time since midnight, set time_unit on the source";
  if (kind == TypeKind::kBytea)
    return "; write base64 with padding or \\x and hexadecimal digits, or declare the column as text and use decode()";
  if ((is_timestamp || kind == TypeKind::kDate) && is_ambiguous_date(json))
    return "; the order of day and month is ambiguous: write YYYY-MM-DD, or declare the column as text and use to_date()";
  return "";
}

bool add_json_token(ColumnBuilder& into, std::string_view token, EpochUnit unit) {
  switch (into.type().kind) {
    case TypeKind::kBoolean:
      if (token != "true" && token != "false") return false;
      into.add(token == "true");
      return true;
    case TypeKind::kSmallint: return add_integer<int16_t>(into, token);
    case TypeKind::kInteger: return add_integer<int32_t>(into, token);
    case TypeKind::kBigint: return add_integer<int64_t>(into, token);
    case TypeKind::kNumeric: return add_decimal(into, token);
    case TypeKind::kFloat4: return add_float<float>(into, token);
    case TypeKind::kFloat8: return add_float<double>(into, token);
    case TypeKind::kTime:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return add_epoch(into, token, unit);
    case TypeKind::kText:
    case TypeKind::kJsonb: return add_json_text(into, token);
    default: return false;
  }
}

bool add_json_text(ColumnBuilder& into, std::string_view json) {
  if (into.type().kind != TypeKind::kText && into.type().kind != TypeKind::kJsonb) return false;
  const auto text = jsonb_text(json);
  if (text) into.add_text(into.type().kind == TypeKind::kText ? json : *text);
  return text.has_value();
}

bool add_json_array(ColumnBuilder& into, std::string_view json, EpochUnit unit) {
  const auto checked = json.front() == '[' ? jsonb_text(json) : std::nullopt;
  if (!checked) return false;
  ColumnBuilder elements(element_of(into.type()));
  std::string characters;
  for (JsonItems items(*checked); items.next();) {
    const std::string_view value = items.value();
    bool fits = true;
    if (value == "null") {
      elements.add_null();
    } else if (!is_json_scalar(value) || elements.type().kind == TypeKind::kJsonb) {
      fits = add_json_text(elements, value);
    } else if (value.front() == '"') {
      characters.clear();
      append_json_characters(characters, value);
      fits = add_json_string(elements, characters, unit);
    } else {
      fits = add_json_token(elements, value, unit);
    }
    if (!fits) return false;
  }
  into.add_text(array_from(*elements.finish()));
  return true;
}

}  // namespace weir::columnar::detail
