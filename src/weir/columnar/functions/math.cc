// Rounding, sign and absolute value. numeric rounds halves away from zero, and float8 to even.
#include <algorithm>
#include <cmath>
#include <concepts>
#include <limits>

#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/power_of_ten.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

template <std::signed_integral T>
T integer_abs(T value, Row& row) {
  if (value == std::numeric_limits<T>::min()) {
    row.fail(SqlState::kNumericValueOutOfRange, kIntegerOutOfRange<T>);
    return value;
  }
  return static_cast<T>(value < 0 ? -value : value);
}
Numeric numeric_abs(Numeric value) { return Numeric::of(value.high < 0 ? -value.units() : value.units(), int(value.scale)); }
Numeric numeric_sign(Numeric value) { return Numeric::of(value.units() == 0 ? 0 : value.high < 0 ? -1 : 1); }

double float_abs(double value) { return std::fabs(value); }
double float_sign(double value) { return value > 0 ? 1 : value < 0 ? -1 : 0; }
double float_round(double value) { return std::nearbyint(value); }
double float_ceiling(double value) { return std::ceil(value); }
double float_floor(double value) { return std::floor(value); }
double float_trunc(double value) { return std::trunc(value); }

// Pads with zeros up to the limit of 38 digits.
Numeric numeric_round(Numeric value, int32_t digits, Row& row) {
  const auto rounded = round_to(value, digits);
  if (!rounded && digits < value.scale) row.fail(SqlState::kNumericValueOutOfRange, "value overflows numeric format");
  return rounded.value_or(value);
}
Numeric numeric_round_to_integer(Numeric value, Row& row) { return numeric_round(value, 0, row); }

// Truncates to `digits` decimal places: trunc(129, -1) is 120.
Numeric numeric_trunc(Numeric value, int32_t digits, Row& row) {
  const int64_t dropped = value.scale - std::clamp(digits, -kNumericDigitsMax, kNumericScaleMax);
  if (dropped > kNumericDigitsMax) return Numeric::of(0, std::max(digits, 0));
  if (dropped > 0) {
    const auto unit = static_cast<__int128>(detail::power_of_ten(static_cast<int>(dropped)));
    value = Numeric::of(value.units() / unit * unit, static_cast<int>(value.scale));
  }
  return numeric_round(value, digits, row);
}
Numeric numeric_trunc_to_integer(Numeric value, Row& row) { return numeric_trunc(value, 0, row); }

// Rounds to an integer in the direction of `sign`: ceil or floor.
template <int sign>
Numeric numeric_next(Numeric value) {
  const auto unit = static_cast<__int128>(detail::power_of_ten(static_cast<int>(value.scale)));
  const __int128 whole = value.units() / unit;
  const __int128 rest = value.units() % unit;
  return Numeric::of(rest * sign > 0 ? whole + sign : whole);
}

constexpr Function kMath[] = {
    {"abs", {kSmallint}, kSmallint, each<integer_abs<int16_t>>},
    {"abs", {kInteger}, kInteger, each<integer_abs<int32_t>>},
    {"abs", {kBigint}, kBigint, each<integer_abs<int64_t>>},
    {"abs", {kNumeric}, kNumeric, each<numeric_abs>, false},
    {"abs", {kFloat4}, kFloat4, each<float_abs>, false},
    {"abs", {kFloat8}, kFloat8, each<float_abs>, false},
    {"sign", {kNumeric}, kNumeric, each<numeric_sign>, false},
    {"sign", {kFloat8}, kFloat8, each<float_sign>, false},
    {"round", {kNumeric}, kNumeric, each<numeric_round_to_integer>},
    {"round", {kNumeric, kInteger}, kNumeric, each<numeric_round>},
    {"round", {kFloat8}, kFloat8, each<float_round>, false},
    {"trunc", {kNumeric}, kNumeric, each<numeric_trunc_to_integer>},
    {"trunc", {kNumeric, kInteger}, kNumeric, each<numeric_trunc>},
    {"trunc", {kFloat8}, kFloat8, each<float_trunc>, false},
    {"ceil", {kNumeric}, kNumeric, each<numeric_next<1>>, false},
    {"ceil", {kFloat8}, kFloat8, each<float_ceiling>, false},
    {"ceiling", {kNumeric}, kNumeric, each<numeric_next<1>>, false},
    {"ceiling", {kFloat8}, kFloat8, each<float_ceiling>, false},
    {"floor", {kNumeric}, kNumeric, each<numeric_next<-1>>, false},
    {"floor", {kFloat8}, kFloat8, each<float_floor>, false},
};

}  // namespace

std::span<const Function> math_functions() { return kMath; }

}  // namespace weir::columnar
