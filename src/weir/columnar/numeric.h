// Exact decimals of up to 38 digits. Results have the scale that PostgreSQL gives them.
//
// Invariants:
// - The value is units / 10^scale, with 0 <= scale <= kNumericScaleMax.
// - 1.0 and 1.00 are equal and have the same key, but each prints with its own scale.
//
// Errors: arithmetic returns a NumericFault rather than an Error, because a failure affects only one row. kOverflow means that
// the result needs more than 38 digits.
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
  uint64_t low = 0;  // the 128-bit two's complement units, in two halves so that 8-byte alignment suffices
  int64_t high = 0;
  int64_t scale = 0;

  __int128 units() const { return (static_cast<__int128>(high) << 64) | low; }
  static Numeric of(__int128 units, int scale = 0) {
    return {static_cast<uint64_t>(units), static_cast<int64_t>(units >> 64), scale};
  }
};
static_assert(sizeof(Numeric) == 24, "stored format");

enum class NumericFault : uint8_t { kOverflow, kDivisionByZero };
using NumericResult = std::expected<Numeric, NumericFault>;

// Parses "-12.50" or "1e3". Returns nullopt if the text is invalid or has too many digits.
std::optional<Numeric> parse_numeric(std::string_view text);
std::string text_of(const Numeric& value);
double to_double(const Numeric& value);
std::optional<Numeric> from_double(double value);  // 15 significant digits, as in PostgreSQL; nullopt if not finite

// Compares by value: 1.0 equals 1.00.
std::strong_ordering compare(const Numeric& a, const Numeric& b);
NumericResult add(const Numeric& a, const Numeric& b);
NumericResult subtract(const Numeric& a, const Numeric& b);
NumericResult multiply(const Numeric& a, const Numeric& b);
NumericResult divide(const Numeric& a, const Numeric& b);  // PostgreSQL's result scale, within 38 digits
NumericResult remainder(const Numeric& a, const Numeric& b);
// Rounds halves away from zero.
NumericResult round_to(const Numeric& value, int scale);
// Removes trailing fractional zeros.
Numeric trim_scale(const Numeric& value);

}  // namespace weir::columnar
