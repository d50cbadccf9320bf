#include "weir/registry/encode/json_scalars.h"

#include <algorithm>
#include <bit>
#include <chrono>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/schema/limits.h"
#include "weir/schema/value_text.h"

namespace weir::registry {
namespace {

constexpr size_t kPathNameBytesMax = 100;
constexpr size_t kEncodedDigitsMax = 1200;  // fits schema::kDecimalBytesMax

int64_t ticks_per_second(int digits) { return digits == 0 ? 1 : 10 * ticks_per_second(digits - 1); }

// "09:30"
std::optional<int64_t> seconds_of_clock(std::string_view text) {
  if (text.size() != 5 || text[2] != ':') return std::nullopt;
  const auto hours = number_of_text<uint8_t>(text.substr(0, 2));
  const auto minutes = number_of_text<uint8_t>(text.substr(3));
  if (!hours || !minutes || *hours > 23 || *minutes > 59) return std::nullopt;
  return *hours * 3600 + *minutes * 60;
}

}  // namespace

std::string ValuePath::text() const {
  if (parent == nullptr) return "$";
  return parent->text() + (index ? fmt::format("[{}]", *index) : "." + schema::shortened(name, kPathNameBytesMax));
}

std::unexpected<Error> ValuePath::error(std::string_view problem) const {
  return schema::invalid(fmt::format("{} {}", text(), schema::shortened(problem, schema::kNameBytesMax)));
}

std::unexpected<Error> ValuePath::mismatch(std::string_view type) const { return error(fmt::format("is not a valid {}", type)); }

std::string little_endian_bytes(uint64_t bits, size_t size) {
  std::string bytes;
  for (size_t i = 0; i < size; ++i) bytes += static_cast<char>(bits >> (8 * i));
  return bytes;
}

std::optional<std::string> float_bytes(const codec::JsonValue& json, bool is_double) {
  if (json.kind != JsonForm::kNumber && json.text != "NaN" && json.text != "Infinity" && json.text != "-Infinity")
    return std::nullopt;
  if (is_double)
    return number_of_text<double>(json.text).transform(
        [](double x) { return little_endian_bytes(std::bit_cast<uint64_t>(x), 8); });
  return number_of_text<float>(json.text).transform([](float x) { return little_endian_bytes(std::bit_cast<uint32_t>(x), 4); });
}

std::optional<std::string> base64_bytes(const codec::JsonValue& json) {
  if (json.kind != JsonForm::kText) return std::nullopt;
  return base64_decode(json.text).transform([](const Bytes& bytes) { return std::string(as_text(bytes)); });
}

std::optional<std::string> unscaled_digits(std::string_view number, size_t scale) {
  const bool is_negative = number.starts_with('-');
  if (is_negative) number.remove_prefix(1);
  const size_t point = std::min(number.find('.'), number.size());
  if (point == 0 || point + scale > kEncodedDigitsMax) return std::nullopt;
  std::string digits(number);
  digits.erase(point, 1);
  if (digits.find_first_not_of("0123456789") != std::string::npos ||
      digits.find_first_not_of('0', point + scale) != std::string::npos)
    return std::nullopt;
  digits.resize(point + scale, '0');
  digits.erase(0, digits.find_first_not_of('0'));
  if (digits.empty()) return "0";
  return is_negative ? "-" + digits : digits;
}

std::string decimal_bytes(std::string_view digits) {
  const int sign = digits.starts_with('-') ? -1 : 1;
  std::vector<uint8_t> bytes(digits.size() / 2 + 1);  // little-endian
  for (const char digit : digits.substr(sign < 0 ? 1 : 0)) {
    int carry = sign * (digit - '0');
    for (uint8_t& byte : bytes) {
      carry += byte * 10;
      byte = static_cast<uint8_t>(carry);
      carry >>= 8;
    }
  }
  while (bytes.size() > 1 && bytes.back() == (bytes[bytes.size() - 2] < 0x80 ? 0 : 0xff)) bytes.pop_back();
  return {bytes.rbegin(), bytes.rend()};
}

std::optional<int64_t> days_of_iso_date(std::string_view text) {
  if (text.size() != 10) return std::nullopt;
  const auto part = [&](size_t at, size_t size) { return number_of_text<uint16_t>(text.substr(at, size)).value_or(0); };
  const std::chrono::year_month_day date = std::chrono::year(part(0, 4)) / part(5, 2) / part(8, 2);
  if (!date.ok()) return std::nullopt;
  const int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
  return schema::iso_date(days) == text ? std::optional(days) : std::nullopt;
}

std::optional<int64_t> ticks_of_iso_time(std::string_view text, int digits) {
  if (text.size() < 8 || text[5] != ':') return std::nullopt;
  const std::optional<int64_t> seconds = seconds_of_clock(text.substr(0, 5));
  const auto ticks = number_of_text<int64_t>(unscaled_digits(text.substr(6), static_cast<size_t>(digits)).value_or(""));
  if (!seconds || !ticks || *ticks < 0 || *ticks >= 60 * ticks_per_second(digits)) return std::nullopt;
  return *seconds * ticks_per_second(digits) + *ticks;
}

std::optional<__int128> ticks_of_iso_timestamp(std::string_view text, int digits, bool has_zone) {
  if (text.size() < 19 || (text[10] != 'T' && text[10] != ' ')) return std::nullopt;
  const size_t end = std::min(text.find_first_of("Z+-", 11), text.size());
  const std::string_view zone = text.substr(end);
  const std::optional<int64_t> days = days_of_iso_date(text.substr(0, 10));
  const std::optional<int64_t> ticks = ticks_of_iso_time(text.substr(11, end - 11), digits);
  const std::optional<int64_t> offset =
      zone.empty() || zone == "Z" ? 0 : seconds_of_clock(zone.substr(zone.front() == 'Z' ? 0 : 1));
  if (!days || !ticks || !offset || has_zone == zone.empty()) return std::nullopt;
  return __int128{*days * 86'400 + (zone.starts_with('-') ? *offset : -*offset)} * ticks_per_second(digits) + *ticks;
}

}  // namespace weir::registry
