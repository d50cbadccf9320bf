#include "weir/columnar/numeric.h"

#include <algorithm>

#include "weir/base/assert.h"
#include "weir/columnar/power_of_ten.h"

namespace weir::columnar {

namespace {

using detail::kUnitsMax;
using detail::power_of_ten;
using detail::Unsigned;

Unsigned magnitude(const Numeric& value) {
  const __int128 units = value.units();
  return units < 0 ? -static_cast<Unsigned>(units) : static_cast<Unsigned>(units);
}

Numeric signed_numeric(bool is_negative, Unsigned units, int scale) {
  WEIR_ASSERT(units <= kUnitsMax && scale >= 0 && scale <= kNumericScaleMax, scale);
  return Numeric::of(is_negative ? -static_cast<__int128>(units) : static_cast<__int128>(units), scale);
}

int scale_of(const Numeric& value) { return static_cast<int>(value.scale); }

// The units of `value` at a larger `scale`, or nullopt if they do not fit.
std::optional<__int128> widened(const Numeric& value, int scale) {
  const Unsigned factor = power_of_ten(scale - scale_of(value));
  Unsigned units = 0;
  if (__builtin_mul_overflow(magnitude(value), factor, &units) || units > kUnitsMax) return std::nullopt;
  return value.units() * static_cast<__int128>(factor);
}

std::optional<Numeric> exact_sum(const Numeric& a, const Numeric& b) {
  const int scale = std::max(scale_of(a), scale_of(b));
  const auto left = widened(a, scale);
  const auto right = widened(b, scale);
  if (!left || !right) return std::nullopt;
  __int128 sum = 0;
  const bool is_wrapped = __builtin_add_overflow(*left, *right, &sum);
  if (is_wrapped || magnitude(Numeric::of(sum)) > kUnitsMax) return std::nullopt;
  return Numeric::of(sum, scale);
}

// A 256-bit product of two 38-digit numbers.
struct Product {
  Unsigned high = 0;
  Unsigned low = 0;
  friend auto operator<=>(const Product&, const Product&) = default;
};

Product product(Unsigned a, Unsigned b) {
  const Unsigned half = ~uint64_t{0};
  const Unsigned low = (a & half) * (b & half);
  const Unsigned middle = (a >> 64) * (b & half) + (low >> 64);  // cannot wrap: (2^64-1)^2 + 2^64 < 2^128
  const Unsigned other = (a & half) * (b >> 64) + (middle & half);
  return {(a >> 64) * (b >> 64) + (middle >> 64) + (other >> 64), (other << 64) | (low & half)};
}

// `value` / `by`, rounding halves up. The quotient must fit in 128 bits. Bitwise long division is fast enough, because only
// results of over 38 digits need it.
Unsigned rounded_quotient(const Product& value, Unsigned by) {
  Unsigned rest = 0;
  Unsigned quotient = 0;
  for (int bit = 255; bit >= 0; --bit) {
    const Unsigned word = bit >= 128 ? value.high : value.low;
    rest = (rest << 1) | ((word >> (bit % 128)) & 1);  // `by` is at most 10^38, so the remainder fits in 127 bits
    quotient <<= 1;
    if (rest >= by) {
      rest -= by;
      quotient |= 1;
    }
  }
  return quotient + (rest >= by - rest ? 1 : 0);
}

// The first nonzero base-10,000 digit (group) and its weight, as PostgreSQL represents them.
struct Leading {
  int weight = 0;
  int group = 0;
};
Leading leading(const Numeric& value) {
  Unsigned units = magnitude(value);
  if (units == 0) return {};
  // Pad the fraction to whole groups, then count groups from the right.
  const int missing = (4 - scale_of(value) % 4) % 4;
  int weight = -(scale_of(value) + missing) / 4;
  if (units < 10'000) {
    const auto group = static_cast<int>(units) * static_cast<int>(power_of_ten(missing));
    return group < 10'000 ? Leading{weight, group} : Leading{weight + 1, group / 10'000};
  }
  units /= power_of_ten(4 - missing);  // the lowest group, whole or in part
  ++weight;
  for (; units >= 10'000; units /= 10'000) ++weight;
  return {weight, static_cast<int>(units)};
}

// At least 16 significant digits, and at least the scale of either operand.
int scale_of_quotient(const Numeric& a, const Numeric& b) {
  const Leading left = leading(a);
  const Leading right = leading(b);
  const int weight = left.weight - right.weight - (left.group <= right.group ? 1 : 0);
  return std::clamp(std::max({16 - weight * 4, scale_of(a), scale_of(b)}), 0, kNumericScaleMax);
}

// Long division in base 10.
struct Division {
  Unsigned quotient;
  Unsigned rest;
  Unsigned by;

  void add_digit() {
    // 10 * rest = 2 * (4 * rest + rest), each step below 2 * by < 2^128.
    const Unsigned once = rest;
    int digit = 0;
    const auto twice = [&] {
      rest *= 2;
      digit *= 2;
      carry(digit);
    };
    twice();
    twice();
    rest += once;
    carry(digit);
    twice();
    quotient = quotient * 10 + static_cast<Unsigned>(digit);
  }
  void add_digits(int count) {
    const Unsigned shifted = rest * power_of_ten(count);
    quotient = quotient * power_of_ten(count) + shifted / by;
    rest = shifted % by;
  }

 private:
  void carry(int& digit) {
    if (rest < by) return;
    rest -= by;
    ++digit;
  }
};

}  // namespace

std::strong_ordering compare(const Numeric& a, const Numeric& b) {
  if (a.scale == b.scale) return a.units() <=> b.units();
  constexpr int kSmallScaleMax = 18;
  if (std::max(a.scale, b.scale) <= kSmallScaleMax && magnitude(a) <= UINT64_MAX && magnitude(b) <= UINT64_MAX)
    return a.units() * static_cast<int64_t>(power_of_ten(scale_of(b))) <=>
           b.units() * static_cast<int64_t>(power_of_ten(scale_of(a)));
  const auto left_unit = static_cast<__int128>(power_of_ten(scale_of(a)));
  const auto right_unit = static_cast<__int128>(power_of_ten(scale_of(b)));
  if (const auto whole = a.units() / left_unit <=> b.units() / right_unit; whole != 0) return whole;
  const auto fraction = [](const Numeric& value, __int128 unit) {
    return value.units() % unit * static_cast<__int128>(power_of_ten(kNumericScaleMax - scale_of(value)));
  };
  return fraction(a, left_unit) <=> fraction(b, right_unit);
}

NumericResult add(const Numeric& a, const Numeric& b) {
  if (const auto sum = exact_sum(a, b)) return *sum;
  // Trailing zeros may cause the overflow: 1e30 + 1.000000000000.
  if (const auto sum = exact_sum(trim_scale(a), trim_scale(b))) return *sum;
  return std::unexpected(NumericFault::kOverflow);
}

NumericResult subtract(const Numeric& a, const Numeric& b) { return add(a, Numeric::of(-b.units(), scale_of(b))); }

NumericResult multiply(const Numeric& a, const Numeric& b) {
  const bool is_negative = (a.high < 0) != (b.high < 0);
  const Unsigned left = magnitude(a);
  const Unsigned right = magnitude(b);
  int scale = scale_of(a) + scale_of(b);
  if (left <= UINT64_MAX && right <= UINT64_MAX && scale <= kNumericScaleMax && left * right <= kUnitsMax) {
    return signed_numeric(is_negative, left * right, scale);
  }
  // Round off the fractional digits that do not fit.
  const Product whole = product(left, right);
  int dropped = std::max(0, scale - kNumericScaleMax);
  while (dropped < kNumericDigitsMax && whole >= product(power_of_ten(kNumericDigitsMax), power_of_ten(dropped))) ++dropped;
  Unsigned units = rounded_quotient(whole, power_of_ten(dropped));
  scale -= dropped;
  if (units > kUnitsMax) {  // rounding carried: 9.99 became 10.0
    units /= 10;
    --scale;
  }
  if (scale < 0) return std::unexpected(NumericFault::kOverflow);
  return signed_numeric(is_negative, units, scale);
}

NumericResult divide(const Numeric& a, const Numeric& b) {
  if (b.units() == 0) return std::unexpected(NumericFault::kDivisionByZero);
  const Unsigned by = magnitude(b);
  Division division{magnitude(a) / by, magnitude(a) % by, by};
  int scale = scale_of(a) - scale_of(b);  // the scale of the quotient so far
  const int wanted = scale_of_quotient(a, b);
  constexpr int kDigitsAtOnce = 19;
  while (scale < wanted && division.quotient < power_of_ten(kNumericDigitsMax - 1)) {
    const int count = std::min(wanted - scale, kDigitsAtOnce);
    if (by <= UINT64_MAX && division.quotient < power_of_ten(kNumericDigitsMax - count)) {
      division.add_digits(count);
      scale += count;
    } else {
      division.add_digit();
      ++scale;
    }
  }
  Unsigned units = division.quotient + (division.rest >= by - division.rest ? 1 : 0);
  if (units > kUnitsMax) {
    units /= 10;
    --scale;
  }
  if (scale < 0) return std::unexpected(NumericFault::kOverflow);
  return signed_numeric((a.high < 0) != (b.high < 0), units, scale);
}

NumericResult remainder(const Numeric& a, const Numeric& b) {
  if (b.units() == 0) return std::unexpected(NumericFault::kDivisionByZero);
  const int scale = std::max(scale_of(a), scale_of(b));
  const auto by = widened(b, scale);
  if (!by) return a;  // b has more integer digits than a can have
  const Unsigned divisor = magnitude(Numeric::of(*by));
  Division division{0, magnitude(a) % divisor, divisor};
  for (int i = scale_of(a); i < scale; ++i) division.add_digit();
  return signed_numeric(a.high < 0, division.rest, scale);
}

NumericResult round_to(const Numeric& value, int scale) {
  if (scale < -kNumericDigitsMax) return Numeric{};
  const int kept = std::clamp(scale, 0, kNumericScaleMax);
  const int dropped = scale_of(value) - std::min(scale, kNumericScaleMax);
  if (dropped > kNumericDigitsMax) return Numeric::of(0, kept);
  if (dropped <= 0) {
    const auto units = widened(value, kept);
    if (!units) return std::unexpected(NumericFault::kOverflow);
    return Numeric::of(*units, kept);
  }
  const Unsigned by = power_of_ten(dropped);
  const Unsigned rest = magnitude(value) % by;
  const Unsigned rounded = magnitude(value) / by + (rest >= by - rest ? 1 : 0);
  const Unsigned zeros = power_of_ten(std::max(0, -scale));  // round(1234, -2) is 1200
  if (rounded > kUnitsMax / zeros) return std::unexpected(NumericFault::kOverflow);
  return signed_numeric(value.high < 0, rounded * zeros, kept);
}

Numeric trim_scale(const Numeric& value) {
  __int128 units = value.units();
  int scale = scale_of(value);
  if (units == 0) return {};
  while (scale > 0 && units % 10 == 0) {
    units /= 10;
    --scale;
  }
  return Numeric::of(units, scale);
}

}  // namespace weir::columnar
