#include "weir/streams/decode/field_values.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstring>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/bytes.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/columnar/array.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/json/json_value.h"
#include "weir/columnar/numeric.h"
#include "weir/columnar/time/calendar.h"
#include "weir/schema/avro/avro_schema.h"
#include "weir/schema/value_text.h"
#include "weir/streams/decode/json_members.h"

namespace weir::streams {
namespace {

using columnar::ColumnBuilder;
using columnar::EpochUnit;
using columnar::TypeKind;
using EncodingKind = FieldEncoding::Kind;

std::optional<int64_t> integer_in_field(std::string_view text) {
  int64_t number = 0;
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
  return problem == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// Nanoseconds are rounded down.
std::optional<int64_t> ticks_in_us(int64_t ticks, int32_t digits) {
  if (digits == 9) return columnar::detail::floor_divide(ticks, 1000);
  int64_t us = 0;
  if (__builtin_mul_overflow(ticks, digits == 0 ? 1'000'000 : digits == 3 ? 1000 : 1, &us)) return std::nullopt;
  return us;
}

// Debezium writes times in milliseconds or microseconds, depending on the column's precision. A number that is too large for
// milliseconds has microseconds.
FieldEncoding undeclared_encoding(TypeKind column, int64_t number, EpochUnit unit) {
  constexpr int64_t kMsOfYear10000 = 253'402'300'800'000;
  constexpr int64_t kMsOfDay = 86'400'000;
  const int32_t digits = unit == EpochUnit::kSeconds ? 0 : unit == EpochUnit::kMilliseconds ? 3 : 6;
  const bool is_time = column == TypeKind::kTime;
  const int64_t ms_max = is_time ? kMsOfDay : kMsOfYear10000;
  const EncodingKind kind = is_time ? EncodingKind::kTime : EncodingKind::kLocalTimestamp;
  if (column == TypeKind::kDate) return {EncodingKind::kDate};
  if (column == TypeKind::kInterval) return {EncodingKind::kDuration, 6};
  if (!is_time && column != TypeKind::kTimestamp && column != TypeKind::kTimestamptz) return {};
  if (number == 0 || number > ms_max || number < -ms_max) return {kind, 6};
  return unit == EpochUnit::kNone ? FieldEncoding() : FieldEncoding{kind, digits};
}

bool add_time_field(ColumnBuilder& into, int64_t number, FieldEncoding encoding) {
  using namespace columnar::detail;
  const TypeKind kind = into.type().kind;
  const bool is_timestamp = encoding.kind == EncodingKind::kTimestamp || encoding.kind == EncodingKind::kLocalTimestamp;
  const std::optional<int64_t> us = ticks_in_us(number, encoding.scale);
  if (encoding.kind == EncodingKind::kDate && kind == TypeKind::kDate) {
    if (number < kDaysMin || number > kDateDaysMax) return false;
    into.add(static_cast<int32_t>(number));
  } else if (is_timestamp && (kind == TypeKind::kTimestamp || kind == TypeKind::kTimestamptz)) {
    if (!us || *us < kTimestampMin || *us >= kTimestampMax) return false;
    into.add(*us);
  } else if (encoding.kind == EncodingKind::kTime && kind == TypeKind::kTime) {
    if (!us || *us < 0 || *us > kDayUs) return false;
    into.add(*us);
  } else if (encoding.kind == EncodingKind::kDuration) {
    if (!us || kind != TypeKind::kInterval) return false;
    into.add(columnar::Interval{.microseconds = *us});
  } else {
    const std::optional<std::string> text = is_timestamp                           ? schema::iso_timestamp(number, encoding.scale)
                                            : encoding.kind == EncodingKind::kDate ? schema::iso_date(number)
                                                                                   : schema::iso_time(number, encoding.scale);
    return text && add_text_field(into, encoding.kind == EncodingKind::kTimestamp ? *text + "Z" : *text, EpochUnit::kNone);
  }
  return true;
}

bool add_base64_decimal(ColumnBuilder& into, std::string_view text, int32_t scale) {
  const std::optional<Bytes> bytes = base64_decode(text);
  return bytes && !bytes->empty() && add_decimal_field(into, as_text(*bytes), scale);
}

// {"scale": 2, "value": "MDk="}
bool add_scaled_decimal(ColumnBuilder& into, std::string_view json) {
  const std::optional<std::string> object = columnar::jsonb_text(json);
  const std::optional<std::string_view> value = object ? columnar::json_field(*object, "\"value\"") : std::nullopt;
  const std::optional<int64_t> scale =
      value ? integer_in_field(columnar::json_field(*object, "\"scale\"").value_or("")) : std::nullopt;
  return scale && *scale >= -columnar::kNumericScaleMax && *scale <= columnar::kNumericScaleMax &&
         add_base64_decimal(into, trim(*value, "\""), static_cast<int32_t>(*scale));
}

// The JSON form of google.type.Date or google.type.TimeOfDay, in which Kafka Connect writes dates and times in Protobuf.
bool add_calendar_fields(ColumnBuilder& into, std::string_view json) {
  std::string names;
  std::vector<int64_t> parts;
  for (JsonMembers members(json); members.next();) {
    names.append(members.name()).append(" ");
    parts.push_back(integer_in_field(members.value()).value_or(-1));
    if (parts.back() < 0) return false;
  }
  if (into.type().kind == TypeKind::kDate)
    return names == "year month day " && add_text_field(into, fmt::format("{:04}-{:02}-{:02}", parts[0], parts[1], parts[2]), {});
  return names == "hours minutes seconds nanos " && parts[3] < 1'000'000'000 &&
         add_text_field(into, fmt::format("{:02}:{:02}:{:02}.{:06}", parts[0], parts[1], parts[2], parts[3] / 1000), {});
}

bool add_string_field(ColumnBuilder& into, std::string_view text, FieldEncoding encoding, EpochUnit unit) {
  const columnar::Type& type = into.type();
  if (encoding.kind == EncodingKind::kDecimal) return add_base64_decimal(into, text, encoding.scale);
  if (encoding.kind == EncodingKind::kString && type.kind == TypeKind::kBytea) {
    into.add_text(text);
    return true;
  }
  if (encoding.kind == EncodingKind::kBytes && type.kind != TypeKind::kBytea && type.kind != TypeKind::kJsonb) {
    const std::optional<Bytes> bytes = base64_decode(text);
    return bytes && add_text_field(into, as_text(*bytes), unit);
  }
  if (encoding.symbols != nullptr && columnar::is_number(type.kind)) {
    const auto found = std::ranges::find_if(*encoding.symbols, [&](const auto& symbol) { return symbol.second == text; });
    return found != encoding.symbols->end() && add_integer_field(into, found->first, {}, unit);
  }
  // Digits alone are also valid base64, but Debezium writes a decimal string with all digits of its scale.
  const bool is_base64 = encoding.kind == EncodingKind::kUndeclared && type.kind == TypeKind::kNumeric && type.precision > 0 &&
                         text.size() % 4 == 0 && !text.contains('.') && !text.contains("Infinity") &&
                         (type.scale > 0 || !integer_in_field(text));
  if (is_base64 && add_base64_decimal(into, text, type.scale)) return true;
  return encoding.kind == EncodingKind::kPlain || type.kind == TypeKind::kBytea
             ? columnar::detail::add_json_string(into, text, unit)
             : add_text_field(into, text, unit);
}

bool add_json_elements(ColumnBuilder& into, std::string_view json, FieldEncoding encoding, EpochUnit unit) {
  const std::optional<std::string> checked = columnar::jsonb_text(json);
  if (!checked) return false;
  ColumnBuilder elements(columnar::element_of(into.type()));
  for (columnar::JsonItems items(*checked); items.next();) {
    if (items.value() == "null")
      elements.add_null();
    else if (!add_json_field(elements, items.value(), encoding, unit))
      return false;
  }
  into.add_text(columnar::array_from(*elements.finish()));
  return true;
}

bool add_array_literal(ColumnBuilder& into, std::string_view text, EpochUnit unit) {
  const auto items = columnar::parse_array(text);
  if (!items) return false;
  ColumnBuilder elements(columnar::element_of(into.type()));
  for (const std::optional<std::string>& item : *items) {
    if (!item)
      elements.add_null();
    else if (!add_text_field(elements, *item, unit))
      return false;
  }
  into.add_text(columnar::array_from(*elements.finish()));
  return true;
}

// Writers print a float with the fewest digits that identify it, with up to nine, or as a double.
bool has_more_digits_than_float(std::string_view text) {
  constexpr size_t kExactDigits = 6;
  if (text.size() <= kExactDigits) return false;
  double wide = 0;
  float narrow = 0;
  std::from_chars(text.data(), text.data() + text.size(), wide);
  std::from_chars(text.data(), text.data() + text.size(), narrow);
  if (!std::isfinite(wide) || double{narrow} == wide) return false;
  const auto prints_as_text = [&](auto... precision) {
    char digits[32];
    double printed = 0;
    std::from_chars(
        digits, std::to_chars(digits, digits + sizeof digits, narrow, std::chars_format::scientific, precision...).ptr, printed);
    return printed == wide;
  };
  return !prints_as_text() && !std::ranges::any_of(std::array{8, 7, 6, 1}, prints_as_text);
}

}  // namespace

FieldEncoding connect_encoding(std::string_view name) {
  using enum FieldEncoding::Kind;
  constexpr std::pair<std::string_view, FieldEncoding> kEncodings[] = {
      {"io.debezium.time.Date", {kDate}},
      {"io.debezium.time.Time", {kTime, 3}},
      {"io.debezium.time.MicroTime", {kTime, 6}},
      {"io.debezium.time.NanoTime", {kTime, 9}},
      {"io.debezium.time.Timestamp", {kLocalTimestamp, 3}},
      {"io.debezium.time.MicroTimestamp", {kLocalTimestamp, 6}},
      {"io.debezium.time.NanoTimestamp", {kLocalTimestamp, 9}},
      {"io.debezium.time.MicroDuration", {kDuration, 6}},
      {"io.debezium.data.VariableScaleDecimal", {kScaledDecimal}},
      {"org.apache.kafka.connect.data.Date", {kDate}},
      {"org.apache.kafka.connect.data.Time", {kTime, 3}},
      {"org.apache.kafka.connect.data.Timestamp", {kTimestamp, 3}},
      {"org.apache.kafka.connect.data.Decimal", {kDecimal}}};
  for (const auto& [known, encoding] : kEncodings) {
    if (known == name) return encoding;
  }
  return {kText};
}

FieldEncoding avro_encoding(const schema::AvroType& type) {
  switch (type.logical) {
    case schema::AvroLogical::kDecimal: return {EncodingKind::kDecimal, type.scale};
    case schema::AvroLogical::kDate: return {EncodingKind::kDate};
    case schema::AvroLogical::kTime: return {EncodingKind::kTime, type.scale};
    case schema::AvroLogical::kTimestamp: return {EncodingKind::kTimestamp, type.scale};
    case schema::AvroLogical::kLocalTimestamp: return {EncodingKind::kLocalTimestamp, type.scale};
    default: break;
  }
  const FieldEncoding named = connect_encoding(type.kind == schema::AvroKind::kRecord ? type.name : type.connect_name);
  return named.kind == EncodingKind::kDecimal ? FieldEncoding{EncodingKind::kText} : named;  // its scale is unknown
}

bool add_integer_field(ColumnBuilder& into, int64_t number, FieldEncoding encoding, EpochUnit unit) {
  const TypeKind kind = into.type().kind;
  if (encoding.kind == EncodingKind::kUndeclared) encoding = undeclared_encoding(kind, number, unit);
  if (encoding.counts_time() && !columnar::is_number(kind)) return add_time_field(into, number, encoding);
  if (kind == TypeKind::kBigint) {
    into.add(number);
  } else if (kind == TypeKind::kInteger && std::in_range<int32_t>(number)) {
    into.add(static_cast<int32_t>(number));
  } else {
    char digits[20];
    return columnar::detail::add_json_token(into, {digits, std::to_chars(digits, digits + sizeof digits, number).ptr}, unit);
  }
  return true;
}

bool add_decimal_field(ColumnBuilder& into, std::string_view bytes, int32_t scale) {
  const columnar::Type& type = into.type();
  constexpr size_t kDigitsOfEightBytes = 19;
  if (type.kind == TypeKind::kNumeric && type.precision > 0 && type.scale == scale && !bytes.empty() && bytes.size() <= 8) {
    uint64_t bits = static_cast<uint8_t>(bytes.front()) >= 0x80 ? ~uint64_t{0} : 0;
    for (const char byte : bytes) bits = bits << 8 | static_cast<uint8_t>(byte);
    const auto units = static_cast<int64_t>(bits);
    __int128 limit = 1;
    for (size_t i = 0; i < std::min<size_t>(static_cast<size_t>(type.precision), kDigitsOfEightBytes); ++i) limit *= 10;
    if (units >= limit || units <= -limit) return false;
    into.add(columnar::Numeric::of(units, scale));
    return true;
  }
  const Result<std::string> number = schema::json_of_decimal(as_bytes(bytes), scale);
  return number && columnar::detail::add_json_token(into, *number, EpochUnit::kNone);
}

bool add_text_field(ColumnBuilder& into, std::string_view text, EpochUnit unit) {
  if (!is_utf8_field(text)) return false;
  switch (into.type().kind) {
    case TypeKind::kText: into.add_text(text); return true;
    case TypeKind::kJsonb: {
      if (!text.empty() && columnar::detail::add_json_text(into, text)) return true;
      std::string quoted;
      columnar::append_json_string(quoted, text);
      return columnar::detail::add_json_text(into, quoted);
    }
    case TypeKind::kArray:
      return text.starts_with('[') ? add_json_elements(into, text, {}, unit) : add_array_literal(into, text, unit);
    case TypeKind::kBoolean: {
      const std::string word = ascii_lower(trim(text));
      const bool is_true = word == "t" || word == "true" || word == "y" || word == "yes" || word == "on" || word == "1";
      if (!is_true && word != "f" && word != "false" && word != "n" && word != "no" && word != "off" && word != "0") return false;
      into.add(is_true);
      return true;
    }
    default: return columnar::detail::add_json_string(into, text, unit);
  }
}

bool add_json_field(ColumnBuilder& into, std::string_view json, FieldEncoding encoding, EpochUnit unit) {
  const TypeKind kind = into.type().kind;
  if (json.front() == '[' && kind == TypeKind::kArray) return add_json_elements(into, json, encoding, unit);
  if (json.front() == '{' && columnar::is_number(kind) && encoding.kind != EncodingKind::kPlain)
    return add_scaled_decimal(into, json);
  if (json.front() == '{' && (kind == TypeKind::kDate || kind == TypeKind::kTime) && encoding.kind == EncodingKind::kText)
    return add_calendar_fields(into, json);
  if (!columnar::is_json_scalar(json) || (kind == TypeKind::kJsonb && encoding.kind == EncodingKind::kPlain))
    return columnar::detail::add_json_text(into, json);
  if (json.front() != '"') {
    const std::optional<int64_t> number = columnar::is_float(kind) && json == "-0" ? std::nullopt : integer_in_field(json);
    return number ? add_integer_field(into, *number, encoding, unit) : columnar::detail::add_json_token(into, json, unit);
  }
  if (json.size() < 2 || json.back() != '"') return false;
  const std::string_view written = json.substr(1, json.size() - 2);
  if (!written.contains('\\')) return add_string_field(into, written, encoding, unit);
  std::string text;
  return columnar::append_unescaped(text, written) && add_string_field(into, text, encoding, unit);
}

bool would_round_json_field(const columnar::Type& type, std::string_view json, FieldEncoding encoding) {
  if (type.kind == TypeKind::kFloat4) return has_more_digits_than_float(json);
  if (type.kind == TypeKind::kArray && type.element == TypeKind::kFloat4 && json.starts_with('[')) {
    const std::string checked = columnar::jsonb_text(json).value_or("[]");
    for (columnar::JsonItems items(checked); items.next();) {
      if (has_more_digits_than_float(items.value())) return true;
    }
  }
  if (type.kind != TypeKind::kNumeric || type.precision == 0) return false;
  if (encoding.kind == EncodingKind::kDecimal && encoding.scale <= type.scale) return false;
  if (encoding.kind != EncodingKind::kDecimal && json.find_first_of(".-{") == std::string_view::npos) return false;
  ColumnBuilder exact(columnar::Type{TypeKind::kNumeric});
  return add_json_field(exact, json, encoding, EpochUnit::kNone) &&
         columnar::trim_scale(exact.finish()->get<columnar::Numeric>(0)).scale > type.scale;
}

bool is_utf8_field(std::string_view text) {
  uint64_t seen = 0;
  size_t at = 0;
  for (uint64_t word = 0; at + sizeof word <= text.size(); at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    seen |= word;
  }
  for (; at < text.size(); ++at) seen |= static_cast<uint8_t>(text[at]);
  return (seen & 0x8080808080808080) == 0 || is_utf8(text);
}

}  // namespace weir::streams
