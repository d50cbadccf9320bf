#include "weir/columnar/json/json_number.h"

#include <algorithm>

#include <fmt/core.h>

namespace weir::columnar {

JsonNumber split_json_number(std::string_view json) {
  constexpr int64_t kExponentMax = int64_t{1} << 48;
  JsonNumber number;
  number.sign = json.starts_with('-') ? -1 : 1;
  if (number.sign < 0) json.remove_prefix(1);
  const std::string_view mantissa = json.substr(0, json.find_first_of("eE"));
  for (const char c : json.substr(mantissa.size())) {
    if (c >= '0' && c <= '9') number.exponent = std::min(number.exponent * 10 + (c - '0'), kExponentMax);
  }
  if (json.contains('-')) number.exponent = -number.exponent;

  const size_t point = std::min(mantissa.find('.'), mantissa.size());
  number.digits.assign(mantissa).erase(point, 1);
  const size_t zeros = number.digits.find_first_not_of('0');
  if (zeros == std::string::npos) return {};
  number.digits.erase(number.digits.find_last_not_of('0') + 1).erase(0, zeros);
  number.exponent += static_cast<int64_t>(point) - static_cast<int64_t>(zeros);
  return number;
}

std::optional<Numeric> truncate_json_number(const JsonNumber& number, int scale) {
  const int64_t kept = std::min(number.exponent + scale, static_cast<int64_t>(number.digits.size()));
  if (kept <= 0) return Numeric{};
  return parse_numeric(
      fmt::format("{}.{}e{}", number.sign < 0 ? "-" : "", number.digits.substr(0, static_cast<size_t>(kept)), number.exponent));
}

}  // namespace weir::columnar
