#include "weir/sql/planner/key_ranges.h"

#include <algorithm>
#include <cmath>

#include "weir/columnar/array.h"
#include "weir/columnar/expression/membership.h"
#include "weir/columnar/expression/parameter.h"
#include "weir/columnar/json/json_parts.h"
#include "weir/columnar/power_of_ten.h"
#include "weir/columnar/row.h"
#include "weir/columnar/time/infinity.h"

namespace weir::sql {
namespace {

// The keys of the integers from low / unit to high / unit.
KeyRange keys_of_quotients(__int128 low, __int128 high, __int128 unit) {
  const __int128 first = low / unit + (low % unit > 0 ? 1 : 0);
  const __int128 last = high / unit - (high % unit < 0 ? 1 : 0);
  const std::string begin = key_of_integer(first);
  if (last < first || last < INT64_MIN) return {begin, begin};
  return {begin, last > INT64_MAX ? std::string(kKeyOfNull) : key_of_integer(last) + kAfterKey};
}

std::optional<KeyRange> keys_of_time(const columnar::Value& time, bool is_date, __int128 margin) {
  constexpr int64_t kUsPerDate = 86'400'000'000;
  int64_t time_us = std::get<int64_t>(time.datum);
  if (time.type.kind == columnar::TypeKind::kDate && __builtin_mul_overflow(time_us, kUsPerDate, &time_us)) return std::nullopt;
  if (columnar::is_infinite_time(time_us)) {
    const int64_t infinite = is_date ? columnar::infinite_time<int32_t>(time_us < 0) : time_us;
    return keys_of_quotients(infinite, infinite, 1);
  }
  return keys_of_quotients(time_us - margin, time_us + margin, is_date ? kUsPerDate : 1);
}

// The keys that may equal `value`. Those before them are less, and those after them are greater.
std::optional<KeyRange> keys_equal_to(const columnar::Value& value, KeyColumn column, const columnar::Type& type) {
  using enum columnar::TypeKind;
  if (type.element != value.type.element) return std::nullopt;
  // The keys of stored rows have the spelling of such a number.
  if (type.element == kJsonb || (type.kind == kJsonb && columnar::has_wide_json_number(text_of(value)))) return std::nullopt;
  if (is_integer(type.kind) && value.type.kind == kNumeric) {
    const auto& number = std::get<columnar::Numeric>(value.datum);
    const auto unit = static_cast<__int128>(columnar::detail::power_of_ten(static_cast<int>(number.scale)));
    return keys_of_quotients(number.units(), number.units(), unit);
  }
  if (is_integer(type.kind) && value.type.kind == kFloat8) {
    constexpr double kExactIntegerMax = 0x1p53;
    const double number = std::get<double>(value.datum);
    if (std::isnan(number) || std::abs(number) >= kExactIntegerMax) return std::nullopt;
    return keys_of_quotients(static_cast<int64_t>(std::ceil(number)), static_cast<int64_t>(std::floor(number)), 1);
  }
  if (column.margin_us > 0 || ((type.kind == kDate || type.kind == kTimestamp) && value.type.kind != type.kind))
    return keys_of_time(value, type.kind == kDate, column.margin_us);
  // All integers have one encoding, as do real and double precision, and time and interval.
  KeyRange keys;
  append_key(keys.begin, value);
  keys.end = keys.begin + kAfterKey;
  return keys;
}

std::optional<KeyRanges> keys_with_prefix(std::string_view text, bool is_pattern) {
  std::string prefix;
  for (size_t i = 0; i < text.size(); ++i) {
    if (is_pattern && (text[i] == '%' || text[i] == '_')) break;
    if (is_pattern && text[i] == '\\') ++i;
    if (i == text.size()) return std::nullopt;
    prefix += text[i];
  }
  if (prefix.empty() || static_cast<uint8_t>(prefix.back()) >= UINT8_MAX - 1) return std::nullopt;
  KeyRange keys;
  append_key(keys.begin, columnar::Value{{columnar::TypeKind::kText}, std::move(prefix)});
  keys.begin.pop_back();  // the terminator
  keys.end = keys.begin;
  ++keys.end.back();
  return KeyRanges{std::move(keys)};
}

KeyRanges keys_of_null() { return {{std::string(kKeyOfNull), std::string(kKeyOfNull) + kAfterKey}}; }

std::optional<KeyRanges> keys_of_inequality(const KeyCondition& comparison, const columnar::Value& value,
                                            const columnar::Type& type) {
  using enum KeyCondition::Kind;
  const std::optional<KeyRange> equal = keys_equal_to(value, comparison.column, type);
  if (!equal || !has_ordered_keys(type)) return std::nullopt;
  const bool has_equal = comparison.kind == kLessOrEqual || comparison.kind == kGreaterOrEqual || comparison.column.margin_us > 0;
  KeyRange keys{"", std::string(kKeyOfNull)};
  if (comparison.kind == kLess || comparison.kind == kLessOrEqual)
    keys.end = has_equal ? equal->end : equal->begin;
  else
    keys.begin = has_equal ? equal->begin : equal->end;
  return keys.begin < keys.end ? KeyRanges{std::move(keys)} : KeyRanges();
}

std::optional<KeyRanges> keys_compared_with(const KeyCondition& comparison, const columnar::Value& value,
                                            const columnar::Type& type) {
  using enum KeyCondition::Kind;
  const KeyCondition::Kind kind = comparison.kind;
  if (value.is_null()) return kind == kNotDistinct ? keys_of_null() : KeyRanges();
  if (kind == kEqual || kind == kNotDistinct) return key_ranges_of({&value, 1}, comparison.column, type);
  if (kind == kLike || kind == kStartsWith) return keys_with_prefix(std::get<std::string>(value.datum), kind == kLike);
  if (kind != kArray) return keys_of_inequality(comparison, value, type);
  const columnar::ColumnPtr elements = converted_elements(value, *comparison.element);
  if (elements == nullptr) return std::nullopt;
  std::vector<columnar::Value> values(elements->rows);
  for (uint32_t i = 0; i < elements->rows; ++i) values[i] = elements->value(i);
  return key_ranges_of(values, comparison.column, type);
}

}  // namespace

std::string key_of_integer(__int128 number) {
  std::string key;
  if (number < INT64_MIN) return key;
  if (number > INT64_MAX) return std::string(kKeyOfNull);
  append_key(key, columnar::Value{{columnar::TypeKind::kBigint}, static_cast<int64_t>(number)});
  return key;
}

bool has_ordered_keys(const columnar::Type& type) {
  return type.kind != columnar::TypeKind::kJsonb && type.element != columnar::TypeKind::kJsonb;
}

columnar::ColumnPtr converted_elements(const columnar::Value& array, const columnar::Expression& element) {
  constexpr uint32_t kElementsMax = 100'000;
  const columnar::ColumnPtr elements = elements_of(std::get<std::string>(array.datum), array.type.element);
  if (elements->rows > kElementsMax) return nullptr;
  if (elements->rows == 0) return elements;
  columnar::RowErrors errors;
  const columnar::ColumnPtr converted = element.evaluate({.columns = {elements}, .rows = elements->rows}, nullptr, errors);
  return errors.empty() ? converted : nullptr;
}

std::optional<KeyRanges> key_ranges_of(std::span<const columnar::Value> values, KeyColumn column, const columnar::Type& type) {
  KeyRanges ranges;
  ranges.reserve(values.size());
  for (const columnar::Value& value : values) {
    if (value.is_null()) continue;
    std::optional<KeyRange> equal = keys_equal_to(value, column, type);
    if (!equal) return std::nullopt;
    if (equal->begin < equal->end) ranges.push_back(std::move(*equal));
  }
  if (ranges.size() < 2) return ranges;
  std::ranges::sort(ranges, {}, &KeyRange::begin);
  KeyRanges merged;
  merged.reserve(ranges.size());
  for (KeyRange& range : ranges) {
    if (merged.empty() || merged.back().end <= range.begin)
      merged.push_back(std::move(range));
    else if (merged.back().end < range.end)
      merged.back().end = std::move(range.end);
  }
  return merged;
}

std::optional<KeyRanges> key_ranges_of(const KeyCondition& comparison, const columnar::Type& type) {
  using enum KeyCondition::Kind;
  if (comparison.kind == kNull) return keys_of_null();
  if (comparison.kind == kNotNull) return KeyRanges{{"", std::string(kKeyOfNull)}};
  if (comparison.kind == kList) return key_ranges_of(in_list_values(*comparison.value), comparison.column, type);
  if (const columnar::Value* const known = known_value(*comparison.value)) return keys_compared_with(comparison, *known, type);
  const Result<columnar::Value> value = columnar::constant(*comparison.value);
  return value ? keys_compared_with(comparison, *value, type) : std::nullopt;
}

KeyRanges intersect_key_ranges(const KeyRanges& a, const KeyRanges& b) {
  KeyRanges both;
  for (size_t i = 0, j = 0; i < a.size() && j < b.size(); ++(a[i].end < b[j].end ? i : j)) {
    const std::string& begin = std::max(a[i].begin, b[j].begin);
    const std::string& end = std::min(a[i].end, b[j].end);
    if (begin < end) both.push_back({begin, end});
  }
  return both;
}

}  // namespace weir::sql
