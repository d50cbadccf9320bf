#include "weir/schema/value_text.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/utf8.h"
#include "weir/codec/json_writer.h"
#include "weir/schema/limits.h"

namespace weir::schema {
namespace {

constexpr int64_t kSecondsPerDay = 86'400;
constexpr int64_t kFirstIsoDay = -719'162;  // 0001-01-01
constexpr int64_t kLastIsoDay = 2'932'896;  // 9999-12-31
constexpr int32_t kPlainScaleMax = 1000;    // a larger scale is written as an exponent

int64_t ticks_per_second(int digits) {
  int64_t ticks = 1;
  for (int i = 0; i < digits; ++i) ticks *= 10;
  return ticks;
}

void write_sorted_json(const codec::JsonValue& value, codec::JsonWriter& json) {
  if (value.kind == codec::JsonValue::Kind::kArray) {
    json.begin_array();
    for (const codec::JsonValue& item : value.items) write_sorted_json(item, json);
    json.end_array();
  } else if (value.kind == codec::JsonValue::Kind::kObject) {
    std::map<std::string_view, const codec::JsonValue*> sorted;
    for (const codec::JsonField& field : value.fields) sorted[field.name] = &field.value;
    json.begin_object();
    for (const auto& [name, field] : sorted) write_sorted_json(*field, json.key(name));
    json.end_object();
  } else {
    json.raw(codec::json_text_of(value));
  }
}

}  // namespace

std::unexpected<Error> invalid(std::string message) { return fail(ErrorCode::kInvalidArgument, std::move(message)); }
std::unexpected<Error> nested_too_deeply() { return invalid(fmt::format("nesting exceeds the limit of {} levels", kDepthMax)); }
std::unexpected<Error> schema_too_large() {
  return invalid(fmt::format("the schema exceeds the limit of {} bytes", kSchemaBytesMax));
}
std::unexpected<Error> references_too_large() {
  return invalid(fmt::format("the references exceed the limit of {} schemas or {} bytes", kReferencesMax, kReferenceBytesMax));
}
std::unexpected<Error> json_too_large(size_t bytes_max) {
  return invalid(fmt::format("the JSON form exceeds the limit of {} bytes for a payload of this size", bytes_max));
}

std::string shortened(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return std::string(text);
  bytes_max = character_start(text, bytes_max);
  return std::string(text.substr(0, bytes_max)) + "...";
}

uint64_t little_endian(ByteView bytes) {
  uint64_t value = 0;
  for (size_t i = 0; i < bytes.size(); ++i) value |= static_cast<uint64_t>(bytes[i]) << (8 * i);
  return value;
}

std::string json_of_float(float number) { return std::isfinite(number) ? fmt::format("{}", number) : json_of_double(number); }

std::string json_of_double(double number) {
  if (std::isfinite(number)) return fmt::format("{}", number);
  if (std::isnan(number)) return "\"NaN\"";
  return number > 0 ? "\"Infinity\"" : "\"-Infinity\"";
}

Result<std::string> json_of_decimal(ByteView unscaled, int32_t scale) {
  if (unscaled.size() > kDecimalBytesMax)
    return invalid(fmt::format("a decimal exceeds the limit of {} bytes", kDecimalBytesMax));
  const bool is_negative = !unscaled.empty() && static_cast<uint8_t>(unscaled[0]) >= 0x80;
  constexpr uint64_t kGroup = 1'000'000'000;
  std::vector<uint64_t> groups{0};  // of nine digits, the lowest first
  for (size_t i = 0; i < unscaled.size(); ++i) {
    uint64_t carry = static_cast<uint8_t>(is_negative ? ~unscaled[i] : unscaled[i]);
    if (is_negative && i + 1 == unscaled.size()) ++carry;
    for (uint64_t& group : groups) {
      carry += group * 256;
      group = carry % kGroup;
      carry /= kGroup;
    }
    if (carry > 0) groups.push_back(carry);
  }
  std::string digits = fmt::format("{}", groups.back());
  for (size_t i = groups.size() - 1; i > 0; --i) digits += fmt::format("{:09}", groups[i - 1]);
  if (scale < 0 || scale > kPlainScaleMax) {
    digits += fmt::format("e{}", -static_cast<int64_t>(scale));
  } else if (const auto decimals = static_cast<size_t>(scale); decimals > 0) {
    digits.insert(0, std::max(digits.size(), decimals + 1) - digits.size(), '0');
    digits.insert(digits.size() - decimals, 1, '.');
  }
  return is_negative ? "-" + digits : digits;
}

std::optional<std::string> iso_date(int64_t days) {
  if (days < kFirstIsoDay || days > kLastIsoDay) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
  return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                     static_cast<unsigned>(date.day()));
}

std::optional<std::string> iso_time(int64_t ticks, int digits) {
  const int64_t unit = ticks_per_second(digits);
  const int64_t seconds = ticks / unit;
  if (ticks < 0 || seconds >= kSecondsPerDay) return std::nullopt;
  std::string text = fmt::format("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60);
  if (digits > 0) text += fmt::format(".{:0{}}", ticks % unit, digits);
  return text;
}

std::optional<std::string> iso_timestamp(int64_t ticks, int digits) {
  const int64_t day = kSecondsPerDay * ticks_per_second(digits);
  const int64_t rest = ticks % day;
  const std::optional<std::string> date = iso_date(ticks / day - (rest < 0 ? 1 : 0));
  if (!date) return std::nullopt;
  return *date + "T" + *iso_time(rest < 0 ? rest + day : rest, digits);
}

std::string sorted_json(const codec::JsonValue& value) {
  codec::JsonWriter json;
  write_sorted_json(value, json);
  return json.take();
}

}  // namespace weir::schema
