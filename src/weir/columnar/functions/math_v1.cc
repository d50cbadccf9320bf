#include "weir/columnar/functions/math_v1.h"

#include <algorithm>
#include <cmath>

#include "weir/columnar/expression/expression_text.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/power_domains.h"
#include "weir/columnar/numeric_powers.h"
#include "weir/columnar/power_of_ten.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr int kDigitsLeast = 16;  // the minimum number of significant digits in a result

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

Numeric numeric_root_v1(Numeric value, Row& row) {
  if (!check_root_domain(value, row)) return {};
  const Numeric root = from_long_double(std::sqrt(to_long_double(value)), scale_of_square_root(value), row);
  // The last digit may be off by one. The remainder of the square is exact, so one Newton step corrects it.
  const auto square = multiply(root, root);
  const auto missing = square ? subtract(value, *square) : square;
  if (!missing || root.units() == 0) return root;
  const long double units = to_long_double(*missing) / to_long_double(root) / 2 * units_of_one(root);
  return Numeric::of(root.units() + static_cast<__int128>(std::round(units)), static_cast<int>(root.scale));
}

Numeric numeric_exponential_v1(Numeric value, Row& row) {
  const long double exponent = to_long_double(value);
  const int digits = static_cast<int>(std::clamp(exponent * 0.434294481903252L, -100.0L, 100.0L));
  return from_long_double(std::exp(exponent), std::max(kDigitsLeast - digits, static_cast<int>(value.scale)), row);
}

template <bool is_decimal>
Numeric numeric_logarithm_v1(Numeric value, Row& row) {
  if (!check_logarithm_domain(value, row)) return {};
  // Near 1 the result depends on the difference from 1, which is exact only as a numeric.
  const Numeric difference = subtract(value, Numeric::of(1)).value_or(value);
  const long double apart = to_long_double(difference);
  const long double natural = std::fabs(apart) < 0.5L ? std::log1p(apart) : std::log(to_long_double(value));
  const bool is_near = std::fabs(apart) <= 0.1L;
  const int digits = is_near ? place_of_first_digit(difference) : static_cast<int>(std::log10(std::fabs(natural)));
  return from_long_double(is_decimal ? natural / std::log(10.0L) : natural,
                          std::max(kDigitsLeast - digits, static_cast<int>(value.scale)), row);
}

Numeric logarithm_to_base_v1(Numeric base, Numeric value, Row& row) {
  if (!check_logarithm_domain(base, value, row)) return {};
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

Numeric numeric_power_v1(Numeric base, Numeric exponent, Row& row) {
  if (!check_power_domain(base, exponent, row)) return {};
  const bool is_zero = base.units() == 0;
  const Numeric whole = trim_scale(exponent);
  const bool is_whole = whole.scale == 0 && whole.high == static_cast<int64_t>(whole.low) >> 63;
  const int scale = std::max(kDigitsLeast, static_cast<int>(std::max(base.scale, exponent.scale)));
  if (is_whole) return to_integer_power(base, static_cast<int64_t>(whole.low), scale, row);
  const long double power = std::pow(to_long_double(base), to_long_double(exponent));
  const int digits = is_zero || power == 0 ? 0 : static_cast<int>(std::log10(std::fabs(power)));
  return from_long_double(power, std::max(kDigitsLeast - digits, static_cast<int>(std::max(base.scale, exponent.scale))), row);
}

double cube_root_v1(double value) { return std::cbrt(value); }

constexpr Function kMathV1[] = {
    {"sqrt", {kNumeric}, kNumeric, each<numeric_root_v1>},
    {"exp", {kNumeric}, kNumeric, each<numeric_exponential_v1>},
    {"ln", {kNumeric}, kNumeric, each<numeric_logarithm_v1<false>>},
    {"log", {kNumeric}, kNumeric, each<numeric_logarithm_v1<true>>},
    {"log", {kNumeric, kNumeric}, kNumeric, each<logarithm_to_base_v1>},
    {"log10", {kNumeric}, kNumeric, each<numeric_logarithm_v1<true>>},
    {"power", {kNumeric, kNumeric}, kNumeric, each<numeric_power_v1>},
    {"pow", {kNumeric, kNumeric}, kNumeric, each<numeric_power_v1>},
    {"^", {kNumeric, kNumeric}, kNumeric, each<numeric_power_v1>},
    {"cbrt", {kFloat8}, kFloat8, each<cube_root_v1>, false},
    {"width_bucket", {kFloat8, kFloat8, kFloat8, kInteger}, kInteger, width_bucket_v1},
};

bool is_processor_dependent_call(const Expression& call) {
  const auto* const function = std::ranges::find(kMathV1, call.function(), &Function::name);
  if (function == std::end(kMathV1) || function->result != call.type().kind || function->kernel == width_bucket_v1) return false;
  if (function->kernel == Kernel{each<numeric_power_v1>}) {
    const Value* const exponent = call.operands()[1]->literal();
    if (exponent != nullptr && trim_scale(std::get<Numeric>(exponent->datum)).scale == 0) return false;
  }
  // The current definitions have a Function::plan_name.
  return call.text() == call_text(function->name, call.operands());
}

}  // namespace

std::span<const Function> math_v1_functions() { return kMathV1; }

const Function& math_v1_function(const Function& current) {
  for (const Function& earlier : kMathV1) {
    if (earlier.name == current.name && earlier.parameters == current.parameters) return earlier;
  }
  return current;  // NOLINT(bugprone-return-const-ref-from-parameter): functions are entries of static tables
}

bool depends_on_processor(const Expression& expression) {
  return is_processor_dependent_call(expression) ||
         std::ranges::any_of(expression.operands(), [](const ExpressionPtr& operand) { return depends_on_processor(*operand); });
}

}  // namespace weir::columnar
