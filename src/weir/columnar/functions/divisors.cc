// gcd, lcm, div, factorial, the scale functions and width_bucket.
#include <cmath>
#include <concepts>
#include <limits>
#include <numeric>
#include <utility>

#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/math_v1.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr const char* kTooLarge = "value overflows numeric format";

template <std::signed_integral T>
T narrowed(unsigned __int128 value, Row& row) {
  if (value <= static_cast<unsigned __int128>(std::numeric_limits<T>::max())) return static_cast<T>(value);
  row.fail(SqlState::kNumericValueOutOfRange, kIntegerOutOfRange<T>);
  return 0;
}
template <typename T>
unsigned __int128 absolute_value(T value) {
  return value < 0 ? -static_cast<unsigned __int128>(value) : static_cast<unsigned __int128>(value);
}

unsigned __int128 common_divisor(unsigned __int128 a, unsigned __int128 b) {
  while (b != 0) a = std::exchange(b, a % b);
  return a;
}

template <std::signed_integral T>
T integer_gcd(T a, T b, Row& row) {
  return narrowed<T>(common_divisor(absolute_value(a), absolute_value(b)), row);
}
template <std::signed_integral T>
T integer_lcm(T a, T b, Row& row) {
  if (a == 0 || b == 0) return 0;
  const unsigned __int128 x = absolute_value(a), y = absolute_value(b);
  return narrowed<T>(x / common_divisor(x, y) * y, row);
}

// The result has the larger of the two scales.
Numeric numeric_gcd(Numeric a, Numeric b, Row& row) {
  const auto scale = static_cast<int>(std::max(a.scale, b.scale));
  const auto x = round_to(a, scale), y = round_to(b, scale);
  if (x && y)
    return Numeric::of(static_cast<__int128>(common_divisor(absolute_value(x->units()), absolute_value(y->units()))), scale);
  row.fail(SqlState::kNumericValueOutOfRange, kTooLarge);
  return {};
}
Numeric numeric_lcm(Numeric a, Numeric b, Row& row) {
  const auto scale = static_cast<int>(std::max(a.scale, b.scale));
  if (a.units() == 0 || b.units() == 0) return Numeric::of(0, scale);
  const Numeric divisor = numeric_gcd(a, b, row);
  if (row.failed()) return {};
  const auto times = divide(a, divisor);
  const auto whole = times ? round_to(*times, 0) : times;
  const auto product = whole ? multiply(*whole, b) : whole;
  if (!product) row.fail(SqlState::kNumericValueOutOfRange, kTooLarge);
  const Numeric found = product ? round_to(*product, scale).value_or(*product) : Numeric{};
  return Numeric::of(found.high < 0 ? -found.units() : found.units(), static_cast<int>(found.scale));
}

// The quotient, truncated toward zero.
Numeric integer_quotient(Numeric a, Numeric b, Row& row) {
  const auto rest = remainder(a, b);
  const auto dividend = rest ? subtract(a, *rest) : rest;
  const auto quotient = dividend ? divide(*dividend, b) : dividend;
  return numeric_result(quotient ? round_to(*quotient, 0) : quotient, row);
}

Numeric factorial(int64_t number, Row& row) {
  constexpr int64_t kLast = 33;  // the largest number whose factorial fits in 38 digits
  if (number < 0 || number > kLast) {
    row.fail(SqlState::kNumericValueOutOfRange, number < 0 ? "factorial of a negative number is undefined" : kTooLarge);
    return {};
  }
  __int128 product = 1;
  for (int64_t i = 2; i <= number; ++i) product *= i;
  return Numeric::of(product);
}

int32_t scale_of_number(Numeric value) { return static_cast<int32_t>(value.scale); }
int32_t least_scale(Numeric value) { return static_cast<int32_t>(trim_scale(value).scale); }
Numeric without_zeros(Numeric value) { return trim_scale(value); }

// width_bucket numbers its buckets from 1. Values outside the range fall into buckets 0 and count + 1.

int32_t overflow_bucket(int32_t count, Row& row) {
  if (count < std::numeric_limits<int32_t>::max()) return count + 1;
  row.fail(SqlState::kNumericValueOutOfRange, kIntegerOutOfRange<int32_t>);
  return 0;
}

int32_t numeric_bucket(Numeric value, Numeric low, Numeric high, int32_t count, Row& row) {
  if (count <= 0) row.fail(SqlState::kInvalidArgumentForWidthBucketFunction, "count must be greater than zero");
  const auto direction = compare(low, high);
  if (direction == 0) row.fail(SqlState::kInvalidArgumentForWidthBucketFunction, "lower bound cannot equal upper bound");
  if (row.failed()) return 0;
  const bool is_up = direction < 0;
  const auto from_low = compare(value, low), from_high = compare(value, high);
  if (is_up ? from_low < 0 : from_low > 0) return 0;
  if (is_up ? from_high >= 0 : from_high <= 0) return overflow_bucket(count, row);
  const auto distance = is_up ? subtract(value, low) : subtract(low, value);
  const auto width = is_up ? subtract(high, low) : subtract(low, high);
  const auto scaled = distance ? multiply(*distance, Numeric::of(count)) : distance;
  if (!scaled || !width) {
    row.fail(SqlState::kNumericValueOutOfRange, kTooLarge);
    return 0;
  }
  const auto before = static_cast<int32_t>(integer_quotient(*scaled, *width, row).low);
  return before < count ? before + 1 : overflow_bucket(count, row);  // `scaled` may have been rounded up
}

template <bool is_v1>
int32_t float_bucket(double value, double low, double high, int32_t count, Row& row) {
  if (count <= 0) row.fail(SqlState::kInvalidArgumentForWidthBucketFunction, "count must be greater than zero");
  if (std::isnan(value) || std::isnan(low) || std::isnan(high))
    row.fail(SqlState::kInvalidArgumentForWidthBucketFunction, "operand, lower bound, and upper bound cannot be NaN");
  if (std::isinf(low) || std::isinf(high))
    row.fail(SqlState::kInvalidArgumentForWidthBucketFunction, "lower and upper bounds must be finite");
  if (low == high) row.fail(SqlState::kInvalidArgumentForWidthBucketFunction, "lower bound cannot equal upper bound");
  if (row.failed()) return 0;
  const bool is_up = low < high;
  if (is_up ? value < low : value > low) return 0;
  if (is_up ? value >= high : value <= high) return overflow_bucket(count, row);
  double part = (value / 2 - low / 2) / (high / 2 - low / 2);  // halved so that the difference cannot overflow
  if (std::isnan(part)) {                                      // the halves of subnormal bounds can be equal
    if (is_v1) return INT32_MIN + 1;
    part = (value - low) / (high - low);
  }
  return std::min(static_cast<int32_t>(part * count), count - 1) + 1;
}

constexpr Function kDivisors[] = {
    {"gcd", {kInteger, kInteger}, kInteger, each<integer_gcd<int32_t>>},
    {"gcd", {kBigint, kBigint}, kBigint, each<integer_gcd<int64_t>>},
    {"gcd", {kNumeric, kNumeric}, kNumeric, each<numeric_gcd>},
    {"lcm", {kInteger, kInteger}, kInteger, each<integer_lcm<int32_t>>},
    {"lcm", {kBigint, kBigint}, kBigint, each<integer_lcm<int64_t>>},
    {"lcm", {kNumeric, kNumeric}, kNumeric, each<numeric_lcm>},
    {"div", {kNumeric, kNumeric}, kNumeric, each<integer_quotient>},
    {"factorial", {kBigint}, kNumeric, each<factorial>},
    {"scale", {kNumeric}, kInteger, each<scale_of_number>, false},
    {"min_scale", {kNumeric}, kInteger, each<least_scale>, false},
    {"trim_scale", {kNumeric}, kNumeric, each<without_zeros>, false},
    {"width_bucket", {kNumeric, kNumeric, kNumeric, kInteger}, kInteger, each<numeric_bucket>},
    {.name = "width_bucket",
     .parameters = {kFloat8, kFloat8, kFloat8, kInteger},
     .result = kInteger,
     .kernel = each<float_bucket<false>>,
     .revision = 2},
};

}  // namespace

void width_bucket_v1(Frame& frame) { each<float_bucket<true>>(frame); }

std::span<const Function> divisor_functions() { return kDivisors; }

}  // namespace weir::columnar
