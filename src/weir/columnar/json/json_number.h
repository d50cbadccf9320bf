// The value of a JSON number, which can have more digits and a larger exponent than a numeric.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "weir/columnar/numeric.h"

namespace weir::columnar {

// sign * 0.digits * 10^exponent
struct JsonNumber {
  int sign = 0;
  int64_t exponent = 0;
  std::string digits;  // without leading or trailing zeros
};

// `json` must be a valid number.
JsonNumber split_json_number(std::string_view json);
// Drops the digits after `scale` decimal places. Returns nullopt if a numeric cannot hold the rest.
std::optional<Numeric> truncate_json_number(const JsonNumber& number, int scale);

}  // namespace weir::columnar
