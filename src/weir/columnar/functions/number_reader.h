// Reads a number from text with a template pattern, for to_number.
#pragma once

#include <string>
#include <string_view>

#include "weir/columnar/functions/number_pattern.h"

namespace weir::columnar {

struct PatternDigits {
  bool is_negative = false;
  std::string whole;
  std::string fraction;
};

// As in PostgreSQL, each position of the pattern consumes a character even if it does not match, and the rest is ignored.
PatternDigits read_pattern_digits(const NumberPattern& pattern, std::string_view text);

}  // namespace weir::columnar
