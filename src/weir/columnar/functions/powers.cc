// Powers, roots and logarithms.
#include <cmath>

#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/power_domains.h"
#include "weir/columnar/numeric_powers.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr uint64_t kNumericPowerUnits = 5000;

constexpr const char* kRootOfNegative = "cannot take square root of a negative number";
constexpr const char* kLogarithmOfZero = "cannot take logarithm of zero";
constexpr const char* kLogarithmOfNegative = "cannot take logarithm of a negative number";
constexpr const char* kZeroToNegative = "zero raised to a negative power is undefined";
constexpr const char* kComplexPower = "a negative number raised to a non-integer power yields a complex result";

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

// The C library's cbrt() is often wrong in the last digit, and differently on each processor.
double cube_root(double value) {
  if (value == 0 || !std::isfinite(value)) return value;
  constexpr int kNewtonSteps = 7;  // enough from 1 for an argument between 1/4 and 8
  const int exponent = std::ilogb(value) / 3;
  const double reduced = std::ldexp(std::fabs(value), -3 * exponent);
  double root = 1;
  for (int i = 0; i < kNewtonSteps; ++i) root = (2 * root + reduced / (root * root)) / 3;
  // The last step includes the rounding errors of the cube.
  const double square = root * root;
  const double excess = std::fma(square, root, -reduced) + std::fma(root, root, -square) * root;
  return std::copysign(std::ldexp(root - excess / (3 * square), exponent), value);
}

Numeric numeric_root(Numeric value, Row& row) { return check_root_domain(value, row) ? square_root_of(value) : Numeric{}; }
Numeric numeric_exponential(Numeric value, Row& row) {
  return row.charge(kNumericPowerUnits) ? numeric_result(exponential_of(value), row) : Numeric{};
}
Numeric natural_logarithm(Numeric value, Row& row) {
  return check_logarithm_domain(value, row) ? numeric_result(logarithm_of(value), row) : Numeric{};
}
Numeric logarithm_to_base(Numeric base, Numeric value, Row& row) {
  return check_logarithm_domain(base, value, row) ? numeric_result(logarithm_of(value, base), row) : Numeric{};
}
Numeric decimal_logarithm(Numeric value, Row& row) { return logarithm_to_base(Numeric::of(10), value, row); }
Numeric numeric_power(Numeric base, Numeric exponent, Row& row) {
  return check_power_domain(base, exponent, row) ? numeric_result(power_of(base, exponent), row) : Numeric{};
}

// For a function that also has a definition in math_v1.cc.
constexpr Function with_plan_name(std::string_view plan_name, Function function) {
  function.plan_name = plan_name;
  function.revision = 2;
  return function;
}

constexpr Function kPowers[] = {
    with_plan_name("sqrt_v2", {"sqrt", {kNumeric}, kNumeric, each<numeric_root>}),
    {"sqrt", {kFloat8}, kFloat8, each<float_root>},
    with_plan_name("cbrt_v2", {"cbrt", {kFloat8}, kFloat8, each<cube_root>, false}),
    with_plan_name("exp_v2", {"exp", {kNumeric}, kNumeric, each<numeric_exponential>}),
    {"exp", {kFloat8}, kFloat8, each<float_exponential>},
    with_plan_name("ln_v2", {"ln", {kNumeric}, kNumeric, each<natural_logarithm>}),
    {"ln", {kFloat8}, kFloat8, each<float_logarithm<std::log>>},
    with_plan_name("log_v2", {"log", {kNumeric}, kNumeric, each<decimal_logarithm>}),
    with_plan_name("log_v2", {"log", {kNumeric, kNumeric}, kNumeric, each<logarithm_to_base>}),
    {"log", {kFloat8}, kFloat8, each<float_logarithm<std::log10>>},
    with_plan_name("log10_v2", {"log10", {kNumeric}, kNumeric, each<decimal_logarithm>}),
    {"log10", {kFloat8}, kFloat8, each<float_logarithm<std::log10>>},
    with_plan_name("power_v2", {"power", {kNumeric, kNumeric}, kNumeric, each<numeric_power>}),
    {"power", {kFloat8, kFloat8}, kFloat8, each<float_power>},
    with_plan_name("pow_v2", {"pow", {kNumeric, kNumeric}, kNumeric, each<numeric_power>}),
    {"pow", {kFloat8, kFloat8}, kFloat8, each<float_power>},
    with_plan_name("power_v2", {"^", {kNumeric, kNumeric}, kNumeric, each<numeric_power>}),
    {"^", {kFloat8, kFloat8}, kFloat8, each<float_power>},
};

}  // namespace

bool check_root_domain(const Numeric& value, Row& row) {
  if (value.high < 0) row.fail(SqlState::kInvalidArgumentForPowerFunction, kRootOfNegative);
  return !row.failed() && row.charge(kNumericPowerUnits);
}

bool check_logarithm_domain(const Numeric& value, Row& row) { return check_logarithm_domain(value, value, row); }

bool check_logarithm_domain(const Numeric& base, const Numeric& value, Row& row) {
  if (base.high < 0 || value.high < 0) row.fail(SqlState::kInvalidArgumentForLogarithm, kLogarithmOfNegative);
  if (base.units() == 0 || value.units() == 0) row.fail(SqlState::kInvalidArgumentForLogarithm, kLogarithmOfZero);
  return !row.failed() && row.charge(kNumericPowerUnits);
}

bool check_power_domain(const Numeric& base, const Numeric& exponent, Row& row) {
  if (base.units() == 0 && exponent.high < 0) row.fail(SqlState::kInvalidArgumentForPowerFunction, kZeroToNegative);
  if (base.high < 0 && trim_scale(exponent).scale != 0) row.fail(SqlState::kInvalidArgumentForPowerFunction, kComplexPower);
  return !row.failed() && row.charge(kNumericPowerUnits);
}

std::span<const Function> power_functions() { return kPowers; }

}  // namespace weir::columnar
