// Key encoding: bytes that compare as the values do in SQL. The first byte of a value is below that of NULL, and no key is a
// prefix of another, so keys can be concatenated.
//
// Format:
// - Integers, dates, times and timestamps: 0x80 + n, then n big-endian bytes. If negative: 0x7F - n, then the n lowest bytes.
// - interval: its microseconds as an integer, with 30 days per month and 24 hours per day.
// - numeric: its floor as an integer, then the fraction in pairs of digits, each plus 1, then 0.
// - real and float8: 1, then the bits of the double with the sign bit flipped, or all bits flipped if negative.
// - text, uuid, bytea and jsonb: 1, then the bytes, then 0. The byte 0 is escaped as 1 1, and 1 as 1 2.
// - Arrays: 1, then 1 and the key of each element, then 0.
// - NULL: 0xFE.
//
// These keys are stored in the state of views, so the format must not change. The key of a jsonb value preserves equality but not
// order. ORDER BY and < use an ordered key instead, with a type byte, then the text of a string, a number, or the item count and
// the items of an array or object, each name before its value. A number is its sign, exponent and digits. Planner versions 1 to 5
// encode it as a numeric, which misplaces those that a numeric cannot hold.
//
// Such a number is followed by its spelling in an ordered key, and keeps its spelling in the other key, unless the TimeZoneScope
// has compares_json_by_value. It is then written as 0.DIGITSeEXPONENT in the other key, or as a numeric if one has its value.
#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <optional>
#include <utility>

#include "weir/base/endian.h"
#include "weir/columnar/array.h"
#include "weir/columnar/fixed_type.h"
#include "weir/columnar/json/json_number.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/power_of_ten.h"
#include "weir/columnar/row.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {

namespace {

using detail::power_of_ten;
using detail::Unsigned;

constexpr char kNullKey = '\xFE';
constexpr char kValueKey = 1;
constexpr char kTextEnd = 0;
constexpr char kEscape = 1;
constexpr int kZeroHead = 0x80;

constexpr size_t kIntegerKeyBytesMax = 1 + sizeof(int64_t);

// Overwrites kIntegerKeyBytesMax bytes at `to`, and returns the size of the key.
size_t write_integer_key(char* to, int64_t value) {
  const auto sign = static_cast<uint64_t>(value >> 63);
  const int count = (std::bit_width(static_cast<uint64_t>(value) ^ sign) + 7) / 8;
  to[0] = static_cast<char>(sign == 0 ? kZeroHead + count : kZeroHead - 1 - count);
  const uint64_t kept = count == 0 ? 0 : static_cast<uint64_t>(value) << (64 - 8 * count);
  store_be(reinterpret_cast<std::byte*>(to + 1), kept);
  return static_cast<size_t>(count) + 1;
}

void put_key(std::string& key, int64_t value) {
  std::array<char, kIntegerKeyBytesMax> bytes;
  key.append(bytes.data(), write_integer_key(bytes.data(), value));
}

// The value of a cell of type integer, bigint, date, time or timestamp that is not NULL.
std::optional<int64_t> integer_cell(const Column& column, uint32_t row) {
  if (column.is_null(row)) return std::nullopt;
  switch (column.type.kind) {
    case TypeKind::kInteger:
    case TypeKind::kDate: return column.get<int32_t>(row);
    case TypeKind::kBigint:
    case TypeKind::kTime:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return column.get<int64_t>(row);
    default: return std::nullopt;
  }
}

void put_wide_key(std::string& key, __int128 value) {
  const auto low = static_cast<int64_t>(value);
  if (low == value) return put_key(key, low);
  const auto high = static_cast<int64_t>(value >> 64);
  const auto sign = static_cast<uint64_t>(high >> 63);
  const int count = 8 + (std::bit_width(static_cast<uint64_t>(high) ^ sign) + 7) / 8;
  std::array<std::byte, sizeof value> bytes;
  store_be(bytes.data(), high);
  store_be(bytes.data() + sizeof high, low);
  key += static_cast<char>(sign == 0 ? kZeroHead + count : kZeroHead - 1 - count);
  key.append(reinterpret_cast<const char*>(bytes.data() + bytes.size() - count), static_cast<size_t>(count));
}

void put_key(std::string& key, std::monostate) { key += kNullKey; }

void put_key(std::string& key, bool value) { key += static_cast<char>(value); }

void put_key(std::string& key, const Interval& value) {
  constexpr __int128 kDay = int64_t{86'400} * 1'000'000;
  put_wide_key(key, (__int128{value.months} * 30 + value.days) * kDay + value.microseconds);
}

void put_key(std::string& key, double value) {
  if (value == 0) value = 0;  // normalizes -0.0
  // In PostgreSQL all NaNs are equal, and greater than any other value.
  uint64_t bits =
      std::isnan(value) ? std::bit_cast<uint64_t>(std::nan("")) & ~(uint64_t{1} << 63) : std::bit_cast<uint64_t>(value);
  bits ^= (bits >> 63) != 0 ? ~uint64_t{0} : uint64_t{1} << 63;
  std::array<std::byte, sizeof bits> bytes;
  store_be(bytes.data(), bits);
  key += kValueKey;
  key.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
}

void put_key(std::string& key, const Numeric& value) {
  const auto scale = static_cast<int>(value.scale);
  const auto unit = static_cast<__int128>(power_of_ten(scale));
  __int128 whole = value.units() / unit;
  __int128 fraction = value.units() % unit;
  if (fraction < 0) {
    --whole;
    fraction += unit;
  }
  put_wide_key(key, whole);
  std::array<char, kNumericScaleMax / 2> pairs;
  auto rest = static_cast<Unsigned>(fraction) * (scale % 2 == 0 ? 1 : 10);
  const int count = (scale + 1) / 2;
  for (int i = count; i-- > 0; rest /= 100) pairs[static_cast<size_t>(i)] = static_cast<char>(rest % 100 + 1);
  int used = count;
  while (used > 0 && pairs[static_cast<size_t>(used - 1)] == 1) --used;
  key.append(pairs.data(), static_cast<size_t>(used));
  key += kTextEnd;
}

void put_key(std::string& key, std::string_view text) {
  constexpr size_t kShortTextBytes = 16;  // above this, two vectorized searches are faster than the loop
  key += kValueKey;
  if (text.size() > kShortTextBytes && !text.contains(kTextEnd) && !text.contains(kEscape)) {
    key.append(text) += kTextEnd;
    return;
  }
  for (;;) {
    const auto plain = std::ranges::find_if(text, [](char c) { return c == kTextEnd || c == kEscape; }) - text.begin();
    key.append(text.data(), static_cast<size_t>(plain));
    if (static_cast<size_t>(plain) == text.size()) break;
    key += kEscape;
    key += text[static_cast<size_t>(plain)] == kTextEnd ? '\1' : '\2';
    text.remove_prefix(static_cast<size_t>(plain) + 1);
  }
  key += kTextEnd;
}

// PostgreSQL's order of JSON types.
enum class JsonKey : char { kNull = 1, kString, kNumber, kFalse, kTrue, kArray, kObject };

void put_json_string_key(std::string& key, std::string_view json) {
  std::string text;
  append_json_characters(text, json);
  put_key(key, std::string_view(text));
}

enum class KeyUse { kStored, kOrdered, kOrderedV1 };

KeyUse ordered_use(bool has_wide_json_numbers) { return has_wide_json_numbers ? KeyUse::kOrdered : KeyUse::kOrderedV1; }

// No key is a prefix of another, so inverting all bits reverses the order.
void reverse_key_order(std::string& key, size_t begin) {
  for (size_t i = begin; i < key.size(); ++i) key[i] = static_cast<char>(~key[i]);
}

void put_json_number_key(std::string& key, std::string_view json) {
  const JsonNumber number = split_json_number(json);
  key += static_cast<char>(kZeroHead + number.sign);
  const size_t begin = key.size();
  put_key(key, number.exponent);
  key.append(number.digits) += kTextEnd;
  if (number.sign < 0) reverse_key_order(key, begin);
  if (json.find_first_of("eE") != std::string_view::npos && !compares_json_by_value()) key += normalized_json_text(json);
  key += kTextEnd;
}

void put_json_number_key_v1(std::string& key, std::string_view json) {
  if (const auto number = parse_numeric(json)) return put_key(key, *number);
  // Too many digits for a numeric: sorts before or after all other numbers, or next to its truncated value.
  const bool is_negative = json.starts_with('-');
  const size_t whole = std::min(json.find('.'), json.size()) - (is_negative ? 1 : 0);
  if (whole > kNumericDigitsMax) {
    key += is_negative ? '\1' : '\xFD';
    put_key(key, is_negative ? -static_cast<int64_t>(whole) : static_cast<int64_t>(whole));
  } else {
    put_key(key, parse_numeric(json.substr(0, kNumericDigitsMax)).value_or(Numeric{}));
  }
  put_key(key, json);
}

void put_json_key(std::string& key, std::string_view json) {
  if (!json.contains('.') && !(compares_json_by_value() && has_wide_json_number(json))) return put_key(key, json);
  put_key(key, std::string_view(normalized_json_text(json)));
}

// The recursion depth is bounded by the nesting of the value.
void put_ordered_json(std::string& key, std::string_view json, KeyUse use) {
  const auto put = [&](JsonKey what) { key += static_cast<char>(what); };
  switch (json.front()) {
    case 'n': return put(JsonKey::kNull);
    case 'f': return put(JsonKey::kFalse);
    case 't': return put(JsonKey::kTrue);
    case '"': put(JsonKey::kString); return put_json_string_key(key, json);
    case '{':
    case '[': break;
    default:
      put(JsonKey::kNumber);
      return use == KeyUse::kOrdered ? put_json_number_key(key, json) : put_json_number_key_v1(key, json);
  }
  put(json.front() == '{' ? JsonKey::kObject : JsonKey::kArray);
  put_key(key, json_item_count(json));
  for (JsonItems items(json); items.next();) {
    if (json.front() == '{') put_json_string_key(key, items.name());
    put_ordered_json(key, items.value(), use);
  }
}

// A top-level scalar sorts like a one-element array, before real ones. An empty array therefore sorts first.
void put_ordered_json_root(std::string& key, std::string_view json, KeyUse use) {
  if (!is_json_scalar(json)) {
    key += static_cast<char>(json.front() == '{' ? JsonKey::kObject : JsonKey::kArray);
    put_key(key, json_item_count(json));
    if (json.front() == '[') key += '\1';
    return put_ordered_json(key, json, use);
  }
  key += static_cast<char>(JsonKey::kArray);
  put_key(key, int64_t{1});
  key += '\0';
  put_ordered_json(key, json, use);
}

void put_cell(std::string& key, const Column& column, uint32_t row, KeyUse use);

void put_array_key(std::string& key, std::string_view array, TypeKind element, KeyUse use) {
  const ColumnPtr elements = elements_of(array, element);
  key += kValueKey;
  for (uint32_t i = 0; i < elements->rows; ++i) {
    key += kValueKey;
    put_cell(key, *elements, i, use);
  }
  key += kTextEnd;
}

// For the types that are stored as strings.
void put_text(std::string& key, std::string_view text, const Type& type, KeyUse use) {
  if (type.kind == TypeKind::kArray) return put_array_key(key, text, type.element, use);
  if (type.kind != TypeKind::kJsonb) return put_key(key, text);
  if (use == KeyUse::kStored) return put_json_key(key, text);
  put_ordered_json_root(key, text, use);
}

void put_cell(std::string& key, const Column& column, uint32_t row, KeyUse use) {
  if (const std::optional<int64_t> integer = integer_cell(column, row)) return put_key(key, *integer);
  if (column.is_null(row)) return put_key(key, std::monostate());
  if (column.type.kind == TypeKind::kText) return put_key(key, column.text(row));
  if (fixed_width(column.type.kind) == 0) return put_text(key, column.text(row), column.type, use);
  with_fixed_type(column.type.kind, [&](auto zero) {
    using T = decltype(zero);
    if constexpr (std::integral<T> && !std::same_as<T, bool>)
      put_key(key, int64_t{column.get<T>(row)});
    else
      put_key(key, column.get<T>(row));
  });
}

}  // namespace

void append_key(std::string& key, const Column& column, uint32_t row) { put_cell(key, column, row, KeyUse::kStored); }

std::string key_at(const Column& column, uint32_t row) {
  std::string key;
  append_key(key, column, row);
  return key;
}

void append_key(std::string& key, const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value.datum)) return put_text(key, *text, value.type, KeyUse::kStored);
  std::visit([&](const auto& datum) { put_key(key, datum); }, value.datum);
}

void append_ordered_text(std::string& key, std::string_view text, const Type& type) {
  put_text(key, text, type, ordered_use(TimeZoneScope::current().has_wide_json_numbers));
}

void append_ordered_key(std::string& key, const Column& column, uint32_t row, SortOrder order) {
  // NULL sorts last by default, and first when the order is descending.
  if (order.is_descending != order.has_nulls_first) key += column.is_null(row) == order.has_nulls_first ? '\0' : '\1';
  const size_t begin = key.size();
  put_cell(key, column, row, ordered_use(order.has_wide_json_numbers));
  if (order.is_descending) reverse_key_order(key, begin);
}

void append_key(std::string& key, const Batch& batch, uint32_t row) {
  // Consecutive integers are appended together.
  std::array<char, 8 * kIntegerKeyBytesMax> integers;
  size_t size = 0;
  for (const ColumnPtr& column : batch.columns) {
    const std::optional<int64_t> integer = integer_cell(*column, row);
    if (integer) size += write_integer_key(integers.data() + size, *integer);
    if (size > 0 && (!integer || size + kIntegerKeyBytesMax > integers.size()))
      key.append(integers.data(), std::exchange(size, 0));
    if (!integer) append_key(key, *column, row);
  }
  if (size > 0) key.append(integers.data(), size);
}

void append_key(std::string& key, const Batch& batch, uint32_t row, std::span<const size_t> columns) {
  for (const size_t column : columns) append_key(key, *batch.columns[column], row);
}

}  // namespace weir::columnar
