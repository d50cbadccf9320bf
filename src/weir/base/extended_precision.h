// A long double has 64 significant bits on x86-64 and 113 on ARM64.
#pragma once

#include <cmath>

namespace weir {

// Rounds a parsed number to 64 bits, so that comparisons have the same result on both.
inline long double to_extended_precision(long double value) {
  constexpr int kBits = 64;
  if (!std::isnormal(value)) return value;
  const int shift = kBits - 1 - std::ilogb(value);
  return std::ldexp(std::nearbyint(std::ldexp(value, shift)), -shift);
}

}  // namespace weir
