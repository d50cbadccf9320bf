// Powers, roots and logarithms. The float8 versions use the C library. The numeric versions have PostgreSQL's result scale;
// integer powers are exact to 38 digits, and the others are computed in long double, which holds 18.
#include <algorithm>
#include <cmath>

#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/power_of_ten.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr const char* kRootOfNegative = "cannot take square root of a negative number";
constexpr const char* kLogarithmOfZero = "cannot take logarithm of zero";
constexpr const char* kLogarithmOfNegative = "cannot take logarithm of a negative number";
constexpr const char* kZeroToNegative = "zero raised to a negative power is undefined";
constexpr const char* kComplexPower = "a negative number raised to a non-integer power yields a complex result";
constexpr int kDigitsLeast = 16;  // the minimum number of significant digits in a result

// Overflow to infinity and underflow to zero are errors.
double in_range(double result, bool may_be_infinite, bool may_be_zero, Row& row) {
  if (std::isinf(result) && !may_be_infinite) row.fail(SqlState::kNumericValueOutOfRange, "value out of range: overflow");
  if (result == 0 && !may_be_zero) row.fail(SqlState::kNumericValueOutOfRange, "value out of range: underflow");
  return result;
}

double float_root(double value, Row& row) {
  if (value < 0) row.fail(SqlState::kInvalidArgumentForPowerFunction, kRootOfNegative);
  return std::sqrt(value);
}
double float_exponential(double value, Row& row) { return in_range(std::exp(value), std::isinf(value), std::isinf(value), row); }
template <double (*logarithm)(double)>
double float_logarithm(double value, Row& row) {
  if (value == 0) row.fail(SqlState::kInvalidArgumentForLogarithm, kLogarithmOfZero);
  if (value < 0) row.fail(SqlState::kInvalidArgumentForLogarithm, kLogarithmOfNegative);
  return logarithm(value);
}
double float_power(double base, double exponent, Row& row) {
  if (base == 0 && exponent < 0) row.fail(SqlState::kInvalidArgumentForPowerFunction, kZeroToNegative);
  if (base < 0 && !std::isnan(exponent) && std::floor(exponent) != exponent)
    row.fail(SqlState::kInvalidArgumentForPowerFunction, kComplexPower);
  const bool has_infinite = std::isinf(base) || std::isinf(exponent);
  return in_range(std::pow(base, exponent), has_infinite, has_infinite || base == 0, row);
}

// 10^scale.
long double units_of_one(const Numeric& value) {
  return static_cast<long double>(detail::power_of_ten(static_cast<int>(value.scale)));
}
long double to_long_double(const Numeric& value) { return static_cast<long double>(value.units()) / units_of_one(value); }

// Rounds to `scale` decimal places, or to as many as fit in 38 digits.
Numeric from_long_double(long double value, int scale, Row& row) {
  scale = std::clamp(scale, 0, kNumericScaleMax);
  const auto limit = static_cast<long double>(detail::kUnitsMax);
  const auto units_at = [&](int digits) { return std::round(value * static_cast<long double>(detail::power_of_ten(digits))); };
  while (scale > 0 && std::fabs(units_at(scale)) >= limit) --scale;
  const long double units = units_at(scale);
  if (!(std::fabs(units) < limit)) {
    row.fail(SqlState::kNumericValueOutOfRange, "value overflows numeric format");
    return {};
  }
  return Numeric::of(static_cast<__int128>(units), scale);
}

// The decimal exponent: 2 for 129.95, -1 for 0.1, and 0 for 0.
int place_of_first_digit(const Numeric& value) {
  const __int128 size = value.high < 0 ? -value.units() : value.units();
  int digits = 0;
  while (digits < kNumericDigitsMax && size >= static_cast<__int128>(detail::power_of_ten(digits))) ++digits;
  return digits == 0 ? 0 : digits - 1 - static_cast<int>(value.scale);
}

Numeric numeric_root(Numeric value, Row& row) {
  if (value.high < 0) {
    row.fail(SqlState::kInvalidArgumentForPowerFunction, kRootOfNegative);
    return {};
  }
  // PostgreSQL estimates the number of integer digits in groups of four.
  const int place = place_of_first_digit(value);
  const int group = (place < 0 ? place - 3 : place) / 4;
  const int shown = kDigitsLeast + 1 - (group + 1) * 2;
  const Numeric root = from_long_double(std::sqrt(to_long_double(value)), std::max(shown, static_cast<int>(value.scale)), row);
  // The last digit may be off by one. The remainder of the square is exact, so one Newton step corrects it.
  const auto square = multiply(root, root);
  const auto missing = square ? subtract(value, *square) : square;
  if (!missing || root.units() == 0) return root;
  const long double units = to_long_double(*missing) / to_long_double(root) / 2 * units_of_one(root);
  return Numeric::of(root.units() + static_cast<__int128>(std::round(units)), static_cast<int>(root.scale));
}

Numeric numeric_exponential(Numeric value, Row& row) {
  const long double exponent = to_long_double(value);
  const int digits = static_cast<int>(std::clamp(exponent * 0.434294481903252L, -100.0L, 100.0L));
  return from_long_double(std::exp(exponent), std::max(kDigitsLeast - digits, static_cast<int>(value.scale)), row);
}

template <bool is_decimal>
Numeric numeric_logarithm(Numeric value, Row& row) {
  if (value.units() <= 0) {
    row.fail(SqlState::kInvalidArgumentForLogarithm, value.units() == 0 ? kLogarithmOfZero : kLogarithmOfNegative);
    return {};
  }
  // Near 1 the result depends on the difference from 1, which is exact only as a numeric.
  const Numeric difference = subtract(value, Numeric::of(1)).value_or(value);
  const long double apart = to_long_double(difference);
  const long double natural = std::fabs(apart) < 0.5L ? std::log1p(apart) : std::log(to_long_double(value));
  const bool is_near = std::fabs(apart) <= 0.1L;
  const int digits = is_near ? place_of_first_digit(difference) : static_cast<int>(std::log10(std::fabs(natural)));
  return from_long_double(is_decimal ? natural / std::log(10.0L) : natural,
                          std::max(kDigitsLeast - digits, static_cast<int>(value.scale)), row);
}

Numeric logarithm_to_base(Numeric base, Numeric value, Row& row) {
  if (base.units() <= 0 || value.units() <= 0) {
    row.fail(SqlState::kInvalidArgumentForLogarithm,
             base.units() < 0 || value.units() < 0 ? kLogarithmOfNegative : kLogarithmOfZero);
    return {};
  }
  const long double below = std::log(to_long_double(base));
  if (below == 0) {
    row.fail(SqlState::kDivisionByZero, "division by zero");
    return {};
  }
  const long double result = std::log(to_long_double(value)) / below;
  const int digits = result == 0 ? 0 : static_cast<int>(std::log10(std::fabs(result)));
  return from_long_double(result, std::max(kDigitsLeast - digits, static_cast<int>(std::max(base.scale, value.scale))), row);
}

// Exponentiation by squaring. Fails if the result needs more than 38 digits.
NumericResult integer_power(Numeric base, uint64_t exponent) {
  NumericResult result = Numeric::of(1);
  NumericResult square = base;
  for (; exponent != 0 && result; exponent >>= 1) {
    if ((exponent & 1) != 0) result = square ? multiply(*result, *square) : square;
    if (square) square = multiply(*square, *square);
  }
  return result;
}

NumericResult signed_power(const Numeric& base, int64_t exponent) {
  if (exponent >= 0) return integer_power(base, static_cast<uint64_t>(exponent));
  const uint64_t count = -static_cast<uint64_t>(exponent);
  const Numeric one = Numeric::of(1);
  // Small intermediate values lose digits, so a small base is inverted first and a large one last.
  if (compare(base, one) < 0 && compare(base, Numeric::of(-1)) > 0) {
    const NumericResult inverse = divide(one, base);
    return inverse ? integer_power(*inverse, count) : inverse;
  }
  const NumericResult power = integer_power(base, count);
  return power ? divide(one, *power) : Numeric{};
}

Numeric to_integer_power(const Numeric& base, int64_t exponent, int scale, Row& row) {
  const NumericResult power = signed_power(base, exponent);
  if (!power) {
    row.fail(SqlState::kNumericValueOutOfRange, "value overflows numeric format");
    return {};
  }
  for (int shown = scale; shown > 0; --shown) {
    if (const auto rounded = round_to(*power, shown)) return *rounded;
  }
  return *power;
}

Numeric numeric_power(Numeric base, Numeric exponent, Row& row) {
  const bool is_zero = base.units() == 0;
  if (is_zero && exponent.high < 0) row.fail(SqlState::kInvalidArgumentForPowerFunction, kZeroToNegative);
  const Numeric whole = trim_scale(exponent);
  const bool is_whole = whole.scale == 0 && whole.high == static_cast<int64_t>(whole.low) >> 63;
  if (base.high < 0 && whole.scale != 0) row.fail(SqlState::kInvalidArgumentForPowerFunction, kComplexPower);
  if (row.failed()) return {};
  const int scale = std::max(kDigitsLeast, static_cast<int>(std::max(base.scale, exponent.scale)));
  if (is_whole) return to_integer_power(base, static_cast<int64_t>(whole.low), scale, row);
  const long double power = std::pow(to_long_double(base), to_long_double(exponent));
  const int digits = is_zero || power == 0 ? 0 : static_cast<int>(std::log10(std::fabs(power)));
  return from_long_double(power, std::max(kDigitsLeast - digits, static_cast<int>(std::max(base.scale, exponent.scale))), row);
}

constexpr Function kPowers[] = {
    {"sqrt", {kNumeric}, kNumeric, each<numeric_root>},
    {"sqrt", {kFloat8}, kFloat8, each<float_root>},
    {"exp", {kNumeric}, kNumeric, each<numeric_exponential>},
    {"exp", {kFloat8}, kFloat8, each<float_exponential>},
    {"ln", {kNumeric}, kNumeric, each<numeric_logarithm<false>>},
    {"ln", {kFloat8}, kFloat8, each<float_logarithm<std::log>>},
    {"log", {kNumeric}, kNumeric, each<numeric_logarithm<true>>},
    {"log", {kNumeric, kNumeric}, kNumeric, each<logarithm_to_base>},
    {"log", {kFloat8}, kFloat8, each<float_logarithm<std::log10>>},
    {"log10", {kNumeric}, kNumeric, each<numeric_logarithm<true>>},
    {"log10", {kFloat8}, kFloat8, each<float_logarithm<std::log10>>},
    {"power", {kNumeric, kNumeric}, kNumeric, each<numeric_power>},
    {"power", {kFloat8, kFloat8}, kFloat8, each<float_power>},
    {"pow", {kNumeric, kNumeric}, kNumeric, each<numeric_power>},
    {"pow", {kFloat8, kFloat8}, kFloat8, each<float_power>},
    {"^", {kNumeric, kNumeric}, kNumeric, each<numeric_power>},
    {"^", {kFloat8, kFloat8}, kFloat8, each<float_power>},
};

}  // namespace

std::span<const Function> power_functions() { return kPowers; }

}  // namespace weir::columnar
