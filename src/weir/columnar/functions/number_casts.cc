// Casts between numeric types. numeric rounds halves away from zero, and real and float8 to even.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>

#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

template <typename From, typename To>
void widen(Frame& frame) {
  const From* const in = frame.arguments[0].values<From>();
  To* const out = frame.fixed<To>();
  for (uint32_t i = 0; i < frame.result.rows; ++i) {
    if constexpr (std::is_same_v<To, Numeric>) {
      out[i] = Numeric::of(in[i]);
    } else {
      out[i] = static_cast<To>(in[i]);
    }
  }
}

template <typename To, typename From>
To narrow(From value, Row& row) {
  if (value < std::numeric_limits<To>::min() || value > std::numeric_limits<To>::max())
    row.fail(SqlState::kNumericValueOutOfRange, kIntegerOutOfRange<To>);
  return static_cast<To>(value);
}

template <typename To>
To float_to(double value, Row& row) {
  const double whole = std::nearbyint(value);
  // -2^63 is a double; 2^63 - 1 is not, so the upper bound is exclusive.
  if (!(whole >= -0x1p63 && whole < 0x1p63)) {
    row.fail(SqlState::kNumericValueOutOfRange, kIntegerOutOfRange<To>);
    return 0;
  }
  return narrow<To>(static_cast<int64_t>(whole), row);
}

template <typename To>
To numeric_to(Numeric value, Row& row) {
  const auto whole = round_to(value, 0);
  if (!whole || whole->high != static_cast<int64_t>(whole->low) >> 63) {
    row.fail(SqlState::kNumericValueOutOfRange, kIntegerOutOfRange<To>);
    return 0;
  }
  return narrow<To>(static_cast<int64_t>(whole->low), row);
}

double numeric_to_float(Numeric value) { return to_double(value); }

void same_numeric(Frame& frame) { frame.result.fixed = frame.arguments[0].column().fixed; }

Numeric from_float(double value, Row& row) {
  const auto made = from_double(value);
  if (!made)
    row.fail(std::isfinite(value) ? SqlState::kNumericValueOutOfRange : SqlState::kFeatureNotSupported,
             std::isfinite(value) ? "value overflows numeric format" : "cannot convert NaN or infinity to numeric");
  return made.value_or(Numeric{});
}

template <typename From>
double integer_to_real(From value) {
  return double{static_cast<float>(value)};
}

// Keeps the six digits that a float always preserves, as PostgreSQL does.
Numeric from_real(double value, Row& row) {
  char digits[32];
  const auto written = std::to_chars(digits, digits + sizeof digits, value, std::chars_format::general, 6);
  std::from_chars(digits, written.ptr, value);
  return from_float(value, row);
}

void double_to_real(Frame& frame) {
  widen<double, double>(frame);
  round_to_real(frame);
}

bool integer_to_boolean(int32_t value) { return value != 0; }
int32_t boolean_to_integer(bool value) { return value ? 1 : 0; }

constexpr Function kNumberCasts[] = {
    {kCast, {kSmallint}, kInteger, widen<int16_t, int32_t>, false},
    {kCast, {kSmallint}, kBigint, widen<int16_t, int64_t>, false},
    {kCast, {kSmallint}, kNumeric, with_typmod<widen<int16_t, Numeric>>},
    {kCast, {kSmallint}, kFloat8, widen<int16_t, double>, false},
    {kCast, {kInteger}, kSmallint, each<narrow<int16_t, int32_t>>},
    {kCast, {kInteger}, kBigint, widen<int32_t, int64_t>, false},
    {kCast, {kInteger}, kNumeric, with_typmod<widen<int32_t, Numeric>>},
    {kCast, {kInteger}, kFloat8, widen<int32_t, double>, false},
    {kCast, {kInteger}, kBoolean, each<integer_to_boolean>, false},
    {kCast, {kBigint}, kSmallint, each<narrow<int16_t, int64_t>>},
    {kCast, {kBigint}, kInteger, each<narrow<int32_t, int64_t>>},
    {kCast, {kBigint}, kNumeric, with_typmod<widen<int64_t, Numeric>>},
    {kCast, {kBigint}, kFloat8, widen<int64_t, double>, false},
    {kCast, {kNumeric}, kSmallint, each<numeric_to<int16_t>>},
    {kCast, {kNumeric}, kInteger, each<numeric_to<int32_t>>},
    {kCast, {kNumeric}, kBigint, each<numeric_to<int64_t>>},
    {kCast, {kNumeric}, kNumeric, with_typmod<same_numeric>},
    {kCast, {kNumeric}, kFloat8, each<numeric_to_float>, false},
    {kCast, {kFloat8}, kSmallint, each<float_to<int16_t>>},
    {kCast, {kFloat8}, kInteger, each<float_to<int32_t>>},
    {kCast, {kFloat8}, kBigint, each<float_to<int64_t>>},
    {kCast, {kFloat8}, kNumeric, with_typmod<each<from_float>>},
    {kCast, {kSmallint}, kFloat4, widen<int16_t, double>, false},
    {kCast, {kInteger}, kFloat4, each<integer_to_real<int32_t>>, false},
    {kCast, {kBigint}, kFloat4, each<integer_to_real<int64_t>>, false},
    {kCast, {kNumeric}, kFloat4, each<nearest_real>, false},
    {kCast, {kFloat8}, kFloat4, double_to_real},
    {kCast, {kFloat4}, kSmallint, each<float_to<int16_t>>},
    {kCast, {kFloat4}, kInteger, each<float_to<int32_t>>},
    {kCast, {kFloat4}, kBigint, each<float_to<int64_t>>},
    {kCast, {kFloat4}, kNumeric, with_typmod<each<from_real>>},
    {kCast, {kFloat4}, kFloat8, widen<double, double>, false},
    {kCast, {kBoolean}, kInteger, each<boolean_to_integer>, false},
};

}  // namespace

void apply_numeric_typmod(Frame& frame) {
  const Type& type = frame.result.type;
  if (type.precision == 0) return;
  Numeric* const out = frame.fixed<Numeric>();
  const int scale = std::min<int>(type.scale, kNumericScaleMax);
  // Nullopt if the precision allows more integer digits than a Numeric can hold.
  const auto limit = parse_numeric("1e" + std::to_string(type.precision - type.scale));
  frame.each_row([&](uint32_t row) {
    const auto rounded = out[row].scale == scale ? NumericResult(out[row]) : round_to(out[row], scale);
    const Numeric size = rounded && rounded->high < 0 ? Numeric::of(-rounded->units(), scale) : rounded.value_or(Numeric{});
    if (!rounded || (limit && compare(size, *limit) >= 0)) {
      frame.fail(row, SqlState::kNumericValueOutOfRange, "numeric field overflow");
    } else {
      out[row] = *rounded;
    }
  });
}

// Converts the digits, because rounding to a double first could give the other neighbor. Every numeric is in the range of float.
double nearest_real(Numeric value) {
  const std::string digits = text_of(value);
  float nearest_float = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), nearest_float);
  return double{nearest_float};
}

void round_to_real(Frame& frame) {
  double* const out = frame.fixed<double>();
  frame.each_row([&](uint32_t row) {
    const double exact = out[row];
    out[row] = double{static_cast<float>(exact)};
    if (std::isinf(out[row]) && !std::isinf(exact))
      frame.fail(row, SqlState::kNumericValueOutOfRange, "value out of range: overflow");
    if (out[row] == 0 && exact != 0) frame.fail(row, SqlState::kNumericValueOutOfRange, "value out of range: underflow");
  });
}

std::span<const Function> number_casts() { return kNumberCasts; }

}  // namespace weir::columnar
