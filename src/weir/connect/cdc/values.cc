#include "weir/connect/cdc/values.h"

#include <algorithm>

#include "weir/base/text.h"
#include "weir/columnar/array.h"
#include "weir/columnar/binary_text.h"
#include "weir/columnar/json/json_text.h"
#include "weir/columnar/numeric.h"

namespace weir::connect::cdc {
namespace {

using columnar::TypeKind;
using Encoding = ValueType::Encoding;

struct BuiltinType {
  uint32_t oid;
  TypeKind kind;
  Encoding encoding;
};
constexpr BuiltinType kBuiltinTypes[] = {
    {16, TypeKind::kBoolean, Encoding::kBoolean},
    {17, TypeKind::kBytea, Encoding::kBase64},
    {20, TypeKind::kBigint, Encoding::kNumber},
    {21, TypeKind::kSmallint, Encoding::kNumber},
    {23, TypeKind::kInteger, Encoding::kNumber},
    {26, TypeKind::kBigint, Encoding::kNumber},  // oid
    {114, TypeKind::kJsonb, Encoding::kJson},    // json
    {700, TypeKind::kFloat4, Encoding::kNumber},
    {701, TypeKind::kFloat8, Encoding::kNumber},
    {790, TypeKind::kNumeric, Encoding::kMoney},
    {1082, TypeKind::kDate, Encoding::kString},
    {1083, TypeKind::kTime, Encoding::kString},
    {1114, TypeKind::kTimestamp, Encoding::kTimestamp},
    {1184, TypeKind::kTimestamptz, Encoding::kTimestamp},
    {1186, TypeKind::kInterval, Encoding::kString},
    {1700, TypeKind::kNumeric, Encoding::kNumber},
    {2950, TypeKind::kUuid, Encoding::kString},
    {3802, TypeKind::kJsonb, Encoding::kJson},
};
constexpr uint32_t kPaddedCharOid = 1042;
constexpr int16_t kMoneyDigits = 19;
constexpr int32_t kModifierOffset = 4;  // a numeric's modifier is this plus (precision << 16 | scale)

bool is_decimal_digit(char c) { return c >= '0' && c <= '9'; }

void append_string_value(std::string& out, std::string_view text) {
  // The loop has no early exit, so that it is vectorized.
  unsigned char needs_escape = 0;
  for (const char c : text)
    needs_escape |= static_cast<unsigned char>(static_cast<unsigned char>(c) < ' ' || c == '"' || c == '\\');
  if (needs_escape != 0) return columnar::append_json_string(out, text);
  out += '"';
  out += text;
  out += '"';
}

// The symbol, the separators and the form of the sign depend on the locale, but the digits do not.
void append_money(std::string& out, std::string_view text, size_t scale) {
  std::string digits;
  for (const char c : text) {
    if (is_decimal_digit(c) && (c != '0' || !digits.empty())) digits += c;
  }
  if (digits.size() <= scale) digits.insert(0, scale + 1 - digits.size(), '0');
  if (scale > 0) digits.insert(digits.size() - scale, ".");
  if (text.find_first_of("-(") != std::string_view::npos) out += '-';
  out += digits;
}

// "2026-03-29 01:30:00+00" becomes "2026-03-29T01:30:00Z". Infinity and years BC have no such form.
void append_timestamp(std::string& out, std::string_view text) {
  const size_t space = text.find(' ');
  if (space == std::string_view::npos || !is_decimal_digit(text.back())) return append_string_value(out, text);
  const bool is_utc = text.ends_with("+00");
  if (is_utc) text.remove_suffix(3);
  const size_t start = out.size() + 1;
  out += '"';
  out += text;
  out[start + space] = 'T';
  out += is_utc ? "Z\"" : "\"";
}

void append_scalar(std::string& out, const ValueType& type, std::string_view text) {
  switch (type.encoding) {
    case Encoding::kString: break;
    case Encoding::kTrimmed: text = text.substr(0, text.find_last_not_of(' ') + 1); break;
    case Encoding::kBoolean: out += text == "t" ? "true" : "false"; return;
    case Encoding::kNumber:
      // NaN, Infinity, or a sign that readers of JSON discard.
      if (text.empty() || !is_decimal_digit(text.back()) || text == "-0") break;
      out += text;
      return;
    case Encoding::kMoney: return append_money(out, text, static_cast<size_t>(type.money_scale));
    case Encoding::kTimestamp: return append_timestamp(out, text);
    case Encoding::kJson: {
      // A json value keeps its line breaks. In valid JSON they are outside of strings.
      const auto start = static_cast<ptrdiff_t>(out.size());
      out += text;
      std::replace(out.begin() + start, out.end(), '\n', ' ');
      return;
    }
    case Encoding::kBytes: return append_string_value(out, base64_encode(as_bytes(text)));
    case Encoding::kBase64:
      if (const auto bytes = columnar::parse_bytea(text)) return append_string_value(out, base64_encode(as_bytes(*bytes)));
      break;
  }
  append_string_value(out, text);
}

}  // namespace

ValueType value_type_of(uint32_t oid, int32_t modifier, bool is_array, int16_t money_scale, bool trims_padding) {
  ValueType mapped{.money_scale = money_scale};
  if (oid == kPaddedCharOid && trims_padding) mapped.encoding = Encoding::kTrimmed;
  for (const BuiltinType& builtin : kBuiltinTypes) {
    if (builtin.oid != oid) continue;
    mapped.type.kind = builtin.kind;
    mapped.encoding = builtin.encoding;
  }
  if (is_array) {
    mapped.type = columnar::array_of(mapped.type.kind);
  } else if (mapped.encoding == Encoding::kMoney) {
    mapped.type.precision = kMoneyDigits;
    mapped.type.scale = money_scale;
  } else if (mapped.type.kind == TypeKind::kNumeric && modifier >= kModifierOffset) {
    const int32_t precision = (modifier - kModifierOffset) >> 16;
    const int32_t scale = (modifier - kModifierOffset) & 0xffff;  // a negative scale appears as a large one
    if (precision <= columnar::kNumericDigitsMax && scale <= precision) {
      mapped.type.precision = static_cast<int16_t>(precision);
      mapped.type.scale = static_cast<int16_t>(scale);
    }
  }
  return mapped;
}

bool is_key_type(const columnar::Type& type) {
  switch (type.kind) {
    case TypeKind::kNumeric: return type.precision > 0;
    case TypeKind::kFloat4:
    case TypeKind::kFloat8:
    case TypeKind::kInterval:
    case TypeKind::kJsonb:
    case TypeKind::kArray: return false;
    default: return true;
  }
}

void append_json_value(std::string& out, const ValueType& type, std::string_view text) {
  if (type.type.kind != TypeKind::kArray) return append_scalar(out, type, text);
  const auto elements = columnar::parse_array(text);
  // The array has several dimensions, or a lower bound other than 1.
  if (!elements) return append_string_value(out, text);
  out += '[';
  for (const std::optional<std::string>& element : *elements) {
    if (&element != elements->data()) out += ',';
    if (element)
      append_scalar(out, type, *element);
    else
      out += "null";
  }
  out += ']';
}

}  // namespace weir::connect::cdc
