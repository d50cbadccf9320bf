// Exact decimals: up to 38 digits, with the number of digits after the point that PostgreSQL shows.
//
// Holds    - 0 <= scale <= kNumericScaleMax; the value is units / 10^scale
//          - 1.0 and 1.00 are equal and have one key, but print as they are
// Errors   kNumericOverflow where a result has more than 38 digits, kDivisionByZero: as values (Outcome), since they belong to a
// row.
#pragma once

#include <compare>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace weir::columnar {

inline constexpr int kNumericDigitsMax = 38;
inline constexpr int kNumericScaleMax = 38;

struct Numeric {
  uint64_t low = 0;  // units as a 128-bit two's complement number, in two halves so that it lies in 8-byte aligned memory
  int64_t high = 0;
  int64_t scale = 0;

  __int128 units() const { return (static_cast<__int128>(high) << 64) | low; }
  static Numeric of(__int128 units, int scale = 0) {
    return {static_cast<uint64_t>(units), static_cast<int64_t>(units >> 64), scale};
  }
};

enum class NumericFault : uint8_t { kOverflow, kDivisionByZero };
using NumericResult = std::expected<Numeric, NumericFault>;

// "-12.50", "1e3"; nothing when it is no decimal or has too many digits.
std::optional<Numeric> parse_numeric(std::string_view text);
std::string text_of(const Numeric& value);
double to_double(const Numeric& value);
std::optional<Numeric> from_double(double value);  // 15 significant digits, as PostgreSQL; nothing for NaN and infinities

// By value: 1.0 equals 1.00.
std::strong_ordering compare(const Numeric& a, const Numeric& b);
NumericResult add(const Numeric& a, const Numeric& b);
NumericResult subtract(const Numeric& a, const Numeric& b);
NumericResult multiply(const Numeric& a, const Numeric& b);
NumericResult divide(const Numeric& a, const Numeric& b);  // PostgreSQL's choice of scale, as far as 38 digits go
NumericResult remainder(const Numeric& a, const Numeric& b);
// Halves away from zero.
NumericResult round_to(const Numeric& value, int scale);
// Without zeros at the end of the fraction: what keys are made of.
Numeric trim_scale(const Numeric& value);

}  // namespace weir::columnar
