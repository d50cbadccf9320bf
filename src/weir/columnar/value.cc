#include "weir/columnar/value.h"

#include <charconv>
#include <cmath>
#include <limits>

#include <fmt/core.h>

#include "weir/codec/json.h"
#include "weir/columnar/array.h"
#include "weir/columnar/binary_text.h"
#include "weir/columnar/time/time_text.h"

namespace weir::columnar {

namespace {

// The shortest text that round-trips. As in PostgreSQL, scientific notation is used if the exponent is below -4, or at least 15
// for a double and 6 for a float.
template <typename Float>
std::string shortest_float_text(Float value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  constexpr int kExponentFrom = std::numeric_limits<Float>::digits10;
  char buffer[64];
  const auto scientific = std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::scientific);
  const std::string_view text(buffer, scientific.ptr);
  const size_t e = text.find('e');
  int exponent = 0;
  std::from_chars(text.data() + e + (text[e + 1] == '+' ? 2 : 1), text.data() + text.size(), exponent);
  if (exponent < -4 || exponent >= kExponentFrom) return std::string(text);
  const auto fixed = std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::fixed);
  return {buffer, fixed.ptr};
}

// PostgreSQL never prints a number that is exactly between two floats, although it would be read back correctly. Such a number
// can be the shortest only where floats are more than 1 apart.
std::string real_text(float value) {
  std::string text = shortest_float_text(value);
  if (!std::isfinite(value) || std::fabs(value) < 0x1p24F) return text;
  double shown = 0;
  std::from_chars(text.data(), text.data() + text.size(), shown);
  const double neighbor = 2 * shown - double{value};
  if (neighbor == double{value} || double{static_cast<float>(neighbor)} != neighbor) return text;
  for (int digits = 1;; ++digits) {
    text = fmt::format("{:.{}e}", double{value}, digits);
    double longer = 0;
    std::from_chars(text.data(), text.data() + text.size(), longer);
    if (std::fabs(longer - double{value}) < std::fabs(shown - double{value})) return text;
  }
}

}  // namespace

std::string text_of(const Value& value) {
  if (value.type.kind == TypeKind::kArray && !value.is_null()) {
    return array_text(std::get<std::string>(value.datum), value.type.element);
  }
  struct Text {
    TypeKind kind;
    std::string operator()(std::monostate) const { return {}; }
    std::string operator()(bool datum) const { return datum ? "t" : "f"; }
    std::string operator()(int64_t datum) const {
      switch (kind) {
        case TypeKind::kDate: return date_text(static_cast<int32_t>(datum));
        case TypeKind::kTime: return time_of_day_text(datum);
        case TypeKind::kTimestamp: return timestamp_text(datum);
        case TypeKind::kTimestamptz: return timestamptz_text(datum);
        default: return fmt::format("{}", datum);
      }
    }
    std::string operator()(double datum) const {
      return kind == TypeKind::kFloat4 ? real_text(static_cast<float>(datum)) : shortest_float_text(datum);
    }
    std::string operator()(const Numeric& datum) const { return text_of(datum); }
    std::string operator()(const Interval& datum) const { return session_interval_text(datum); }
    std::string operator()(const std::string& datum) const {
      return kind == TypeKind::kUuid ? uuid_text(datum) : kind == TypeKind::kBytea ? bytea_text(datum) : datum;
    }
  };
  return std::visit(Text{value.type.kind}, value.datum);
}

std::string json_of(const Value& value) {
  if (value.is_null()) return "null";
  switch (value.type.kind) {
    case TypeKind::kBoolean: return std::get<bool>(value.datum) ? "true" : "false";
    case TypeKind::kSmallint:
    case TypeKind::kInteger:
    case TypeKind::kBigint:
    case TypeKind::kNumeric:
    case TypeKind::kJsonb: return text_of(value);
    case TypeKind::kArray: return array_json(std::get<std::string>(value.datum), value.type.element);
    case TypeKind::kFloat4:
    case TypeKind::kFloat8:
      if (std::isfinite(std::get<double>(value.datum))) return text_of(value);
      break;
    case TypeKind::kTimestamp: {
      std::string text = iso_text(std::get<int64_t>(value.datum));
      std::erase(text, 'Z');
      return codec::json_string(text);
    }
    case TypeKind::kTimestamptz: return codec::json_string(iso_text(std::get<int64_t>(value.datum)));
    case TypeKind::kInterval: return codec::json_string(interval_text(std::get<Interval>(value.datum)));
    default: break;
  }
  return codec::json_string(text_of(value));
}

}  // namespace weir::columnar
