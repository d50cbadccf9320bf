#include "weir/columnar/numeric_powers.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include <boost/multiprecision/cpp_int.hpp>

#include "weir/columnar/power_of_ten.h"

namespace weir::columnar {
namespace {

using Int1024 = boost::multiprecision::int1024_t;  // does not allocate, and computes only the words in use
using FixedPoint = Int1024;                        // a multiple of 2^-kFixedPointBits

// A result has 127 bits, and a large exponent or a base near 1 multiplies the error of a logarithm by up to 2^127.
constexpr int kFixedPointBits = 320;
constexpr int kAccurateBits = 170;
constexpr int kResultDigitsMin = 16;
constexpr int kNaturalExponentMax = 100;  // e^100 overflows, and e^-100 rounds to zero
constexpr int kLogarithmStepBits = 8;
constexpr unsigned kLogarithmSteps = 1U << kLogarithmStepBits;

FixedPoint fixed_point_one() { return FixedPoint(1) << kFixedPointBits; }
Int1024 ten_to(int64_t exponent) {
  if (exponent > kNumericDigitsMax) return ten_to(kNumericDigitsMax) * ten_to(exponent - kNumericDigitsMax);
  return detail::power_of_ten(static_cast<int>(exponent));
}

// Rounds halves away from zero.
Int1024 nearest_quotient(const Int1024& dividend, const Int1024& divisor) {
  const Int1024 size = (abs(dividend) + (abs(divisor) >> 1)) / abs(divisor);
  return dividend.sign() == divisor.sign() ? size : -size;
}

NumericResult numeric_of_ratio(const Int1024& dividend, const Int1024& divisor, int64_t wanted_scale) {
  for (int64_t scale = std::clamp<int64_t>(wanted_scale, 0, kNumericScaleMax); scale >= 0; --scale) {
    const Int1024 units = nearest_quotient(dividend * ten_to(scale), divisor);
    if (abs(units) < ten_to(kNumericDigitsMax)) return Numeric::of(static_cast<__int128>(units), static_cast<int>(scale));
  }
  return std::unexpected(NumericFault::kOverflow);
}

// Adds more than the error, so that an exact half, as in 0.5^17, is rounded away from zero.
NumericResult numeric_of_approximation(const Int1024& dividend, const Int1024& divisor, int64_t scale) {
  return numeric_of_ratio(dividend + (abs(dividend) >> kAccurateBits) * dividend.sign(), divisor, scale);
}

// ln(a / b) = 2 (z + z^3 / 3 + z^5 / 5 + ...) with z = (a - b) / (a + b), for a slightly above b.
FixedPoint logarithm_series(const Int1024& a, const Int1024& b) {
  FixedPoint power = ((a - b) << kFixedPointBits) / (a + b);
  const FixedPoint square = (power * power) >> kFixedPointBits;
  FixedPoint sum = 0;
  for (unsigned n = 1; !power.is_zero(); n += 2) {
    sum += power / n;
    power = (power * square) >> kFixedPointBits;
  }
  return sum << 1;
}

// ln(1 + i / kLogarithmSteps). The last one is ln(2).
const auto& step_logarithms() {
  static const auto kTable = [] {
    std::array<FixedPoint, kLogarithmSteps + 1> table;
    for (unsigned i = 0; i < kLogarithmSteps; ++i)
      table[i + 1] = table[i] + logarithm_series(kLogarithmSteps + i + 1, kLogarithmSteps + i);
    return table;
  }();
  return kTable;
}

// Splits the value into a power of two, a step of the table, and a factor near 1.
FixedPoint fixed_point_logarithm(const Numeric& value) {
  constexpr int kShift = 128 + kLogarithmStepBits;  // the smallest numeric is above 2^-128
  const Int1024 shifted = Int1024(value.units()) << kShift;
  const Int1024 whole = shifted / ten_to(value.scale);
  const int top = static_cast<int>(msb(whole));
  const auto leading = static_cast<unsigned>(whole >> (top - kLogarithmStepBits));
  return step_logarithms().back() * (top - kShift) + step_logarithms()[leading - kLogarithmSteps] +
         logarithm_series(shifted, (ten_to(value.scale) * leading) << (top - kLogarithmStepBits));
}

// Splits the result in the same way.
NumericResult rounded_exponential(const FixedPoint& exponent, int64_t scale) {
  if (abs(exponent) > fixed_point_one() * kNaturalExponentMax) {
    if (exponent.sign() > 0) return std::unexpected(NumericFault::kOverflow);
    return numeric_of_ratio(0, 1, scale);
  }
  const auto& steps = step_logarithms();
  const int twos = static_cast<int>(exponent / steps.back()) - (exponent.sign() < 0 ? 1 : 0);
  FixedPoint rest = exponent - steps.back() * twos;
  const auto step = static_cast<unsigned>(std::upper_bound(steps.begin(), steps.end(), rest) - steps.begin() - 1);
  rest -= steps[step];
  FixedPoint sum = 0;
  FixedPoint term = fixed_point_one();
  for (unsigned n = 1; !term.is_zero(); ++n) {
    sum += term;
    term = ((term * rest) >> kFixedPointBits) / n;
  }
  return numeric_of_approximation(sum * (kLogarithmSteps + step), Int1024(1) << (kFixedPointBits + kLogarithmStepBits - twos),
                                  scale);
}

// PostgreSQL derives the scale of a result from an estimate of its decimal exponent. These functions return the same estimates.
int64_t estimated_place_of_exponential(double exponent) {
  constexpr double kDigitsPerUnit = 0.434294481903252;  // log10(e)
  return static_cast<int64_t>(std::clamp<double>(exponent, -kNaturalExponentMax, kNaturalExponentMax) * kDigitsPerUnit);
}

int64_t estimated_place_of_logarithm(const Numeric& value) {
  const auto is_below = [&](int units, int scale) { return compare(value, Numeric::of(units, scale)) < 0; };
  if (is_below(4539993, 11) || !is_below(22027, 0)) return 1;  // about e^-10 and e^10
  if (is_below(9, 1) || !is_below(11052, 4)) return 0;         // 0.9, and about e^0.1
  const auto one = static_cast<__int128>(detail::power_of_ten(static_cast<int>(value.scale)));
  return place_of_first_digit(Numeric::of(value.units() - one, static_cast<int>(value.scale)));
}

// It uses eight digits of the logarithm, whose rounding decides the scale of a result such as 100^0.5.
int64_t estimated_place_of_power(const Numeric& base, const FixedPoint& logarithm, const Numeric& exponent) {
  const Int1024 one = ten_to(8 - estimated_place_of_logarithm(base));
  const Int1024 product =
      nearest_quotient(nearest_quotient(logarithm * one, fixed_point_one()) * exponent.units(), ten_to(exponent.scale));
  const NumericResult estimate = numeric_of_ratio(product, one, kResultDigitsMin + 1);
  return estimated_place_of_exponential(estimate ? to_double(*estimate) : product.sign() * kNaturalExponentMax);
}

NumericResult power_of_nonnegative(const Numeric& base, const Numeric& exponent) {
  constexpr int kMultipliedMax = 6;  // so many factors of 127 bits, and the scale, fit in an Int1024
  const Numeric whole = trim_scale(exponent);
  const auto count = static_cast<int32_t>(whole.units());
  const bool is_integer = whole.scale == 0 && whole.units() == count;
  int64_t scale = std::max<int64_t>(kResultDigitsMin, base.scale);
  if (is_integer && count >= -kMultipliedMax && count <= kMultipliedMax) {
    const Int1024 units = pow(Int1024(base.units()), static_cast<unsigned>(std::abs(count)));
    const Int1024 one = ten_to(base.scale * std::abs(count));
    return count < 0 ? numeric_of_ratio(one, units, scale) : numeric_of_ratio(units, one, scale);
  }
  if (base.units() == 0) return numeric_of_ratio(0, 1, is_integer ? scale : kResultDigitsMin);
  const FixedPoint logarithm = fixed_point_logarithm(base);
  if (!is_integer)
    scale = std::max({kResultDigitsMin - estimated_place_of_power(base, logarithm, exponent), base.scale, exponent.scale});
  return rounded_exponential(logarithm * exponent.units() / ten_to(exponent.scale), scale);
}

}  // namespace

int place_of_first_digit(const Numeric& value) {
  const __int128 size = value.high < 0 ? -value.units() : value.units();
  int digits = 0;
  while (digits < kNumericDigitsMax && size >= static_cast<__int128>(detail::power_of_ten(digits))) ++digits;
  return digits == 0 ? 0 : digits - 1 - static_cast<int>(value.scale);
}

int scale_of_square_root(const Numeric& value) {
  // PostgreSQL estimates the number of integer digits in groups of four.
  const int place = place_of_first_digit(value);
  const int group = (place < 0 ? place - 3 : place) / 4;
  return std::clamp(kResultDigitsMin + 1 - (group + 1) * 2, static_cast<int>(value.scale), kNumericScaleMax);
}

Numeric square_root_of(const Numeric& value) {
  const int scale = scale_of_square_root(value);
  const Int1024 halves = sqrt((ten_to(2 * scale - value.scale) * value.units()) << 2);
  return Numeric::of(static_cast<__int128>((halves + 1) >> 1), scale);
}

NumericResult exponential_of(const Numeric& value) {
  const int64_t place = estimated_place_of_exponential(to_double(value));
  return rounded_exponential(fixed_point_one() * value.units() / ten_to(value.scale),
                             std::max(kResultDigitsMin - place, value.scale));
}

NumericResult logarithm_of(const Numeric& value) {
  const int64_t place = estimated_place_of_logarithm(value);
  return numeric_of_ratio(fixed_point_logarithm(value), fixed_point_one(), std::max(kResultDigitsMin - place, value.scale));
}

NumericResult logarithm_of(const Numeric& value, const Numeric& base) {
  const FixedPoint divisor = fixed_point_logarithm(base);
  if (divisor.is_zero()) return std::unexpected(NumericFault::kDivisionByZero);
  const int64_t place = estimated_place_of_logarithm(value) - estimated_place_of_logarithm(base);
  return numeric_of_approximation(fixed_point_logarithm(value), divisor,
                                  std::max({kResultDigitsMin - place, base.scale, value.scale}));
}

NumericResult power_of(const Numeric& base, const Numeric& exponent) {
  if (base.high >= 0) return power_of_nonnegative(base, exponent);
  const auto negated = [](const Numeric& value) { return Numeric::of(-value.units(), static_cast<int>(value.scale)); };
  const NumericResult size = power_of_nonnegative(negated(base), exponent);
  return size && trim_scale(exponent).low % 2 == 1 ? negated(*size) : size;
}

}  // namespace weir::columnar
