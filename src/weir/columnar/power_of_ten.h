// Powers of ten in 128 bits, for numeric*.cc and keys.
#pragma once

#include <array>

#include "weir/columnar/numeric.h"

namespace weir::columnar::detail {

using Unsigned = unsigned __int128;

inline constexpr std::array<Unsigned, kNumericDigitsMax + 1> kPowersOfTen = [] {
  std::array<Unsigned, kNumericDigitsMax + 1> powers{1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}();
constexpr Unsigned power_of_ten(int exponent) { return kPowersOfTen[static_cast<size_t>(exponent)]; }

// The largest magnitude of Numeric::units(): 10^38 - 1.
inline constexpr Unsigned kUnitsMax = kPowersOfTen.back() - 1;

}  // namespace weir::columnar::detail
