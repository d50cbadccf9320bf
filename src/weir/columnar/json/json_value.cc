#include "weir/columnar/json/json_value.h"

#include <charconv>
#include <cmath>
#include <limits>

#include "weir/columnar/array.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/power_of_ten.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/time_text.h"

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

// Accepts only a sign and digits: 2.0 is not an integer.
std::optional<int64_t> parse_json_integer(std::string_view token) {
  const bool is_negative = token.starts_with('-');
  const std::string_view digits = token.substr(is_negative ? 1 : 0);
  if (digits.empty() || (digits.front() == '0' && digits.size() > 1)) return std::nullopt;
  constexpr size_t kSafeDigits = 18;
  if (digits.size() > kSafeDigits) {
    int64_t value = 0;
    const auto [end, error] = std::from_chars(token.data(), token.data() + token.size(), value);
    if (error != std::errc() || end != token.data() + token.size()) return std::nullopt;
    return value;
  }
  int64_t value = 0;
  for (const char c : digits) {
    if (!is_json_digit(c)) return std::nullopt;
    value = value * 10 + (c - '0');
  }
  return is_negative ? -value : value;
}

template <typename T>
bool add_integer(ColumnBuilder& into, std::string_view token) {
  const auto value = parse_json_integer(token);
  if (!value || *value < std::numeric_limits<T>::min() || *value > std::numeric_limits<T>::max()) return false;
  into.add(static_cast<T>(*value));
  return true;
}

bool add_decimal(ColumnBuilder& into, std::string_view token) {
  if (!is_json_number(token)) return false;
  auto value = parse_numeric(token);
  if (!value) return false;
  const Type& type = into.type();
  if (type.precision > 0) {
    if (value->scale != type.scale) {
      const auto rounded = round_to(*value, type.scale);
      if (!rounded) return false;
      value = *rounded;
    }
    const auto most = static_cast<__int128>(power_of_ten(type.precision));
    if (value->units() >= most || value->units() <= -most) return false;
  }
  into.add(*value);
  return true;
}

bool add_double(ColumnBuilder& into, std::string_view token) {
  double value = 0;
  if (!is_json_number(token)) return false;
  if (std::from_chars(token.data(), token.data() + token.size(), value).ec != std::errc()) return false;
  into.add(value);
  return true;
}

// A possibly fractional number of units since 1970.
bool add_epoch(ColumnBuilder& into, std::string_view token, EpochUnit unit) {
  int64_t unit_us = 0;
  switch (unit) {
    case EpochUnit::kNone: return false;
    case EpochUnit::kSeconds: unit_us = 1'000'000; break;
    case EpochUnit::kMilliseconds: unit_us = 1'000; break;
    case EpochUnit::kMicroseconds: unit_us = 1; break;
  }
  if (!is_json_number(token)) return false;
  const auto count = parse_numeric(token);
  if (!count) return false;
  const auto exact = multiply(*count, Numeric::of(unit_us));
  const auto whole = exact ? round_to(*exact, 0) : exact;
  if (!whole || whole->units() < kTimestampMin || whole->units() >= kTimestampMax) return false;
  into.add(static_cast<int64_t>(whole->units()));
  return true;
}

template <typename T>
bool add_parsed(ColumnBuilder& into, const std::optional<T>& value) {
  if (value) into.add(*value);
  return value.has_value();
}

}  // namespace

bool add_json_string(ColumnBuilder& into, std::string_view characters) {
  switch (into.type().kind) {
    case TypeKind::kText: into.add_text(characters); return true;
    case TypeKind::kDate: return add_parsed(into, parse_date(characters));
    case TypeKind::kTimestamp: return add_parsed(into, parse_timestamp(characters));
    case TypeKind::kTimestamptz: return add_parsed(into, parse_timestamptz(characters));
    case TypeKind::kInterval: return add_parsed(into, parse_interval(characters));
    case TypeKind::kFloat8: {  // the non-finite values, as json_of writes them
      constexpr double kInfinity = std::numeric_limits<double>::infinity();
      if (characters == "NaN")
        into.add(std::numeric_limits<double>::quiet_NaN());
      else if (characters == "Infinity")
        into.add(kInfinity);
      else if (characters == "-Infinity")
        into.add(-kInfinity);
      else
        return false;
      return true;
    }
    default: return false;
  }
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
    case TypeKind::kFloat8: return add_double(into, token);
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
      fits = add_json_string(elements, characters);
    } else {
      fits = add_json_token(elements, value, unit);
    }
    if (!fits) return false;
  }
  into.add_text(array_from(*elements.finish()));
  return true;
}

}  // namespace weir::columnar::detail
