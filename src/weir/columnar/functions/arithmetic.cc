// The numeric operators + - * / %. A first loop computes every row and records only whether any failed; if so, a second pass
// finds the rows.
#include <cmath>
#include <concepts>
#include <limits>

#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/portable_nan.h"
#include "weir/columnar/power_of_ten.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

enum class Fault : uint8_t { kNone, kRange, kDivisionByZero, kOverflow, kUnderflow };

constexpr auto kUnitsLimit = static_cast<__int128>(detail::kUnitsMax) + 1;  // the smallest number with too many digits

Numeric unwrap(const NumericResult& result, Fault& fault) {
  if (result) return *result;
  fault = result.error() == NumericFault::kDivisionByZero ? Fault::kDivisionByZero : Fault::kOverflow;
  return {};
}

bool is_small(const Numeric& value) { return value.high == static_cast<int64_t>(value.low) >> 63; }

// PostgreSQL rejects results that overflow to infinity or underflow to zero.
double checked(double result, bool was_finite, bool may_be_zero, Fault& fault) {
  if (std::isinf(result) && was_finite) fault = Fault::kOverflow;
  if (result == 0 && !may_be_zero) fault = Fault::kUnderflow;
  return result;
}

// The result is a valid number even after a fault, because the next operator also computes the rows that have failed.
Numeric add_units(const Numeric& value, __int128 units, Fault& fault) {
  __int128 sum = 0;
  if (!__builtin_add_overflow(value.units(), units, &sum) && sum < kUnitsLimit && sum > -kUnitsLimit)
    return Numeric::of(sum, static_cast<int>(value.scale));
  fault = Fault::kOverflow;
  return {};
}

struct Plus {
  template <std::signed_integral T>
  static T compute(T a, T b, Fault& fault) {
    T result;
    if (__builtin_add_overflow(a, b, &result)) fault = Fault::kRange;
    return result;
  }
  static double compute(double a, double b, Fault& fault) {
    return checked(with_portable_nan(a + b, a, b), std::isfinite(a) && std::isfinite(b), true, fault);
  }
  static Numeric compute(const Numeric& a, const Numeric& b, Fault& fault) {
    if (a.scale != b.scale) return unwrap(add(a, b), fault);
    return add_units(a, b.units(), fault);
  }
};

struct Minus {
  template <std::signed_integral T>
  static T compute(T a, T b, Fault& fault) {
    T result;
    if (__builtin_sub_overflow(a, b, &result)) fault = Fault::kRange;
    return result;
  }
  static double compute(double a, double b, Fault& fault) {
    return checked(with_portable_nan(a - b, a, b), std::isfinite(a) && std::isfinite(b), true, fault);
  }
  static Numeric compute(const Numeric& a, const Numeric& b, Fault& fault) {
    if (a.scale != b.scale) return unwrap(subtract(a, b), fault);
    return add_units(a, -b.units(), fault);
  }
};

struct Times {
  template <std::signed_integral T>
  static T compute(T a, T b, Fault& fault) {
    T result;
    if (__builtin_mul_overflow(a, b, &result)) fault = Fault::kRange;
    return result;
  }
  static double compute(double a, double b, Fault& fault) {
    return checked(with_portable_nan(a * b, a, b), std::isfinite(a) && std::isfinite(b), a == 0 || b == 0, fault);
  }
  static Numeric compute(const Numeric& a, const Numeric& b, Fault& fault) {
    if (!is_small(a) || !is_small(b) || a.scale + b.scale > kNumericScaleMax) return unwrap(multiply(a, b), fault);
    const __int128 units = static_cast<__int128>(static_cast<int64_t>(a.low)) * static_cast<int64_t>(b.low);
    return Numeric::of(units, static_cast<int>(a.scale + b.scale));  // below 2^126, which has 38 digits
  }
};

struct Divide {
  template <std::signed_integral T>
  static T compute(T a, T b, Fault& fault) {
    if (b == 0) fault = Fault::kDivisionByZero;
    if (b == -1 && a == std::numeric_limits<T>::min()) fault = Fault::kRange;
    return b == 0 || b == -1 ? static_cast<T>(0 - static_cast<std::make_unsigned_t<T>>(a)) : static_cast<T>(a / b);
  }
  static double compute(double a, double b, Fault& fault) {
    if (b == 0 && !std::isnan(a)) {
      fault = Fault::kDivisionByZero;
      return 0;
    }
    return checked(with_portable_nan(a / b, a, b), std::isfinite(a), a == 0 || std::isinf(b), fault);
  }
  static Numeric compute(const Numeric& a, const Numeric& b, Fault& fault) { return unwrap(divide(a, b), fault); }
};

struct Modulo {
  template <std::signed_integral T>
  static T compute(T a, T b, Fault& fault) {
    if (b == 0) fault = Fault::kDivisionByZero;
    return b == 0 || b == -1 ? T{0} : static_cast<T>(a % b);
  }
  static Numeric compute(const Numeric& a, const Numeric& b, Fault& fault) { return unwrap(remainder(a, b), fault); }
};

template <typename T>
std::string reason(Fault fault) {
  if (fault == Fault::kDivisionByZero) return "division by zero";
  if constexpr (std::is_same_v<T, Numeric>) return "value overflows numeric format";
  if (fault == Fault::kUnderflow) return "value out of range: underflow";
  if (fault == Fault::kOverflow) return "value out of range: overflow";
  return kIntegerOutOfRange<T>;
}

template <typename T, typename Operation>
void compute(Frame& frame) {
  const Operand& a = frame.arguments[0];
  const Operand& b = frame.arguments[1];
  T* const out = frame.fixed<T>();
  const uint32_t rows = frame.result.rows;
  Fault any = Fault::kNone;
  const T* const left = a.values<T>();
  const T* const right = b.values<T>();
  if (b.is_constant()) {
    const T value = *right;
    for (uint32_t i = 0; i < rows; ++i) out[i] = Operation::compute(left[i], value, any);
  } else if (a.is_constant()) {
    const T value = *left;
    for (uint32_t i = 0; i < rows; ++i) out[i] = Operation::compute(value, right[i], any);
  } else {
    for (uint32_t i = 0; i < rows; ++i) out[i] = Operation::compute(left[i], right[i], any);
  }
  if (any == Fault::kNone) return;
  frame.each_row([&](uint32_t row) {
    Fault fault = Fault::kNone;
    Operation::compute(a.get<T>(row), b.get<T>(row), fault);
    if (fault != Fault::kNone)
      frame.fail(row, fault == Fault::kDivisionByZero ? SqlState::kDivisionByZero : SqlState::kNumericValueOutOfRange,
                 reason<T>(fault));
  });
}

template <typename T>
void negate(Frame& frame) {
  const T* const in = frame.arguments[0].values<T>();
  T* const out = frame.fixed<T>();
  if constexpr (std::is_same_v<T, Numeric>) {
    for (uint32_t i = 0; i < frame.result.rows; ++i) out[i] = Numeric::of(-in[i].units(), static_cast<int>(in[i].scale));
  } else if constexpr (std::is_same_v<T, double>) {
    for (uint32_t i = 0; i < frame.result.rows; ++i) out[i] = -in[i];
  } else {
    constexpr T kLeast = std::numeric_limits<T>::min();  // has no positive counterpart
    bool has_least = false;
    for (uint32_t i = 0; i < frame.result.rows; ++i) {
      has_least |= in[i] == kLeast;
      out[i] = static_cast<T>(0 - static_cast<std::make_unsigned_t<T>>(in[i]));
    }
    if (!has_least) return;
    frame.each_row([&](uint32_t row) {
      if (in[row] == kLeast) frame.fail(row, SqlState::kNumericValueOutOfRange, reason<T>(Fault::kRange));
    });
  }
}

// A double has more than twice the digits of a float, so rounding twice gives the same result as computing with floats.
template <typename Operation>
void compute_real(Frame& frame) {
  compute<double, Operation>(frame);
  round_to_real(frame);
}

void same_number(Frame& frame) { frame.result.fixed = frame.arguments[0].column().fixed; }

constexpr Function kArithmetic[] = {
    {"+", {kSmallint}, kSmallint, same_number, false},
    {"+", {kInteger}, kInteger, same_number, false},
    {"+", {kBigint}, kBigint, same_number, false},
    {"+", {kNumeric}, kNumeric, same_number, false},
    {"+", {kFloat4}, kFloat4, same_number, false},
    {"+", {kFloat8}, kFloat8, same_number, false},
    {"-", {kSmallint}, kSmallint, negate<int16_t>},
    {"-", {kInteger}, kInteger, negate<int32_t>},
    {"-", {kBigint}, kBigint, negate<int64_t>},
    {"-", {kNumeric}, kNumeric, negate<Numeric>, false},
    {"-", {kFloat4}, kFloat4, negate<double>, false},
    {"-", {kFloat8}, kFloat8, negate<double>, false},
    {"+", {kSmallint, kSmallint}, kSmallint, compute<int16_t, Plus>},
    {"+", {kInteger, kInteger}, kInteger, compute<int32_t, Plus>},
    {"+", {kBigint, kBigint}, kBigint, compute<int64_t, Plus>},
    {"+", {kNumeric, kNumeric}, kNumeric, compute<Numeric, Plus>},
    {"+", {kFloat4, kFloat4}, kFloat4, compute_real<Plus>},
    {"+", {kFloat8, kFloat8}, kFloat8, compute<double, Plus>},
    {"-", {kSmallint, kSmallint}, kSmallint, compute<int16_t, Minus>},
    {"-", {kInteger, kInteger}, kInteger, compute<int32_t, Minus>},
    {"-", {kBigint, kBigint}, kBigint, compute<int64_t, Minus>},
    {"-", {kNumeric, kNumeric}, kNumeric, compute<Numeric, Minus>},
    {"-", {kFloat4, kFloat4}, kFloat4, compute_real<Minus>},
    {"-", {kFloat8, kFloat8}, kFloat8, compute<double, Minus>},
    {"*", {kSmallint, kSmallint}, kSmallint, compute<int16_t, Times>},
    {"*", {kInteger, kInteger}, kInteger, compute<int32_t, Times>},
    {"*", {kBigint, kBigint}, kBigint, compute<int64_t, Times>},
    {"*", {kNumeric, kNumeric}, kNumeric, compute<Numeric, Times>},
    {"*", {kFloat4, kFloat4}, kFloat4, compute_real<Times>},
    {"*", {kFloat8, kFloat8}, kFloat8, compute<double, Times>},
    {"/", {kSmallint, kSmallint}, kSmallint, compute<int16_t, Divide>},
    {"/", {kInteger, kInteger}, kInteger, compute<int32_t, Divide>},
    {"/", {kBigint, kBigint}, kBigint, compute<int64_t, Divide>},
    {"/", {kNumeric, kNumeric}, kNumeric, compute<Numeric, Divide>},
    {"/", {kFloat4, kFloat4}, kFloat4, compute_real<Divide>},
    {"/", {kFloat8, kFloat8}, kFloat8, compute<double, Divide>},
    {"%", {kSmallint, kSmallint}, kSmallint, compute<int16_t, Modulo>},
    {"%", {kInteger, kInteger}, kInteger, compute<int32_t, Modulo>},
    {"%", {kBigint, kBigint}, kBigint, compute<int64_t, Modulo>},
    {"%", {kNumeric, kNumeric}, kNumeric, compute<Numeric, Modulo>},
    {"mod", {kSmallint, kSmallint}, kSmallint, compute<int16_t, Modulo>},
    {"mod", {kInteger, kInteger}, kInteger, compute<int32_t, Modulo>},
    {"mod", {kBigint, kBigint}, kBigint, compute<int64_t, Modulo>},
    {"mod", {kNumeric, kNumeric}, kNumeric, compute<Numeric, Modulo>},
};

}  // namespace

std::span<const Function> arithmetic_functions() { return kArithmetic; }

}  // namespace weir::columnar
