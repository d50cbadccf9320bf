// Bitwise and two-variable statistical aggregates. Each takes arrays of all values of a group, which the SQL binder collects.
#include <cmath>
#include <functional>
#include <limits>
#include <optional>
#include <utility>

#include "weir/columnar/expression/array_call.h"
#include "weir/columnar/functions/pair_statistics.h"
#include "weir/columnar/portable_nan.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

// The Youngs-Cramer algorithm, which needs one pass and is numerically stable.
void add_pair(PairSums& s, double new_y, double new_x) {
  s.count += 1;
  s.x = with_portable_nan(s.x + new_x, s.x, new_x);
  s.y = with_portable_nan(s.y + new_y, s.y, new_y);
  if (s.count < 2) return;
  const double from_x = with_portable_nan(new_x * s.count - s.x, new_x, s.x);
  const double from_y = with_portable_nan(new_y * s.count - s.y, new_y, s.y);
  const double scale = 1 / (s.count * (s.count - 1));
  s.xx += from_x * from_x * scale;
  s.yy += from_y * from_y * scale;
  const double product = with_portable_nan(from_x * from_y * scale, from_x, from_y);
  s.xy = with_portable_nan(s.xy + product, s.xy, product);
}

bool has_only_finite_values(const Column& values) {
  for (uint32_t i = 0; i < values.rows; ++i) {
    if (!std::isfinite(values.get<double>(i))) return false;
  }
  return true;
}

// Returns nullopt if the sums of finite values overflow.
std::optional<PairSums> sums_of(const ArrayRow& row) {
  const ColumnPtr ys = row.elements(0), xs = row.elements(1);
  PairSums sums;
  for (uint32_t i = 0; i < ys->rows && i < xs->rows; ++i) add_pair(sums, ys->get<double>(i), xs->get<double>(i));
  if (!handles_edge_cases()) return sums;
  const auto overflows = [&sums](const Column& values, double sum, double& squares) {
    if (std::isfinite(sum) && std::isfinite(squares)) return false;
    squares = sums.xy = std::numeric_limits<double>::quiet_NaN();
    return has_only_finite_values(values);
  };
  if (overflows(*xs, sums.x, sums.xx) || overflows(*ys, sums.y, sums.yy)) return std::nullopt;
  return sums;
}

template <PairResult result>
void of_both(const ArrayRow& row) {
  const std::optional<PairSums> sums = sums_of(row);
  if (!sums) return row.fail(SqlState::kNumericValueOutOfRange, "value out of range: overflow");
  const std::optional<double> value = result(*sums);
  value ? row.out.add(*value) : row.out.add_null();
}
void count_of_pairs(const ArrayRow& row) { row.out.add(row.is_null(0) ? int64_t{0} : int64_t{row.elements(0)->rows}); }

double ratio_of_sums(double a, double b) { return with_portable_nan(a / b, a, b); }
std::optional<double> when(bool holds, double value) { return holds ? std::optional(value) : std::nullopt; }

std::optional<double> correlation(const PairSums& s) {
  return when(s.xx != 0 && s.yy != 0, ratio_of_sums(s.xy, std::sqrt(s.xx * s.yy)));
}
std::optional<double> covariance(const PairSums& s) { return when(s.count >= 1, s.xy / s.count); }
std::optional<double> sample_covariance(const PairSums& s) { return when(s.count >= 2, s.xy / (s.count - 1)); }
std::optional<double> average_x(const PairSums& s) { return when(s.count >= 1, s.x / s.count); }
std::optional<double> average_y(const PairSums& s) { return when(s.count >= 1, s.y / s.count); }
std::optional<double> slope(const PairSums& s) { return when(s.xx != 0, ratio_of_sums(s.xy, s.xx)); }
std::optional<double> intercept(const PairSums& s) { return when(s.xx != 0, (s.y - ratio_of_sums(s.x * s.xy, s.xx)) / s.count); }
std::optional<double> fit(const PairSums& s) {
  return when(s.xx != 0, s.yy == 0 ? 1.0 : ratio_of_sums(s.xy * s.xy, s.xx * s.yy));
}
std::optional<double> sum_xx(const PairSums& s) { return when(s.count >= 1, s.xx); }
std::optional<double> sum_yy(const PairSums& s) { return when(s.count >= 1, s.yy); }
std::optional<double> sum_xy(const PairSums& s) { return when(s.count >= 1, s.xy); }

template <TypeKind result>
Result<Type> two_columns(std::string_view name, std::vector<ExpressionPtr>& arguments) {
  for (size_t i = 0; i < 2; ++i) {
    WEIR_TRY(const Type type, convert_to_array(name, arguments, i, kFloat8));
    if (type.element != kFloat8) return undefined_function(name, arguments);
  }
  return Type{result};
}

Result<Type> integer_array_type(std::string_view name, std::vector<ExpressionPtr>& arguments) {
  WEIR_TRY(const Type type, convert_to_array(name, arguments, 0, kInteger));
  if (!is_integer(type.element)) return undefined_function(name, arguments);
  WEIR_TRY(arguments[0], make_cast(arguments[0], array_of(kBigint)));
  return Type{kBigint};
}

template <typename Combine>
void bits_of_all(const ArrayRow& row) {
  const ColumnPtr values = row.elements(0);
  std::optional<int64_t> bits;
  for (uint32_t i = 0; i < values->rows; ++i) {
    if (values->is_null(i)) continue;
    const auto value = values->get<int64_t>(i);
    bits = bits ? Combine()(*bits, value) : value;
  }
  bits ? row.out.add(*bits) : row.out.add_null();
}

constexpr ArrayFunction kStatistics[] = {
    {"bit_and", 1, 1, integer_array_type, bits_of_all<std::bit_and<>>},
    {"bit_or", 1, 1, integer_array_type, bits_of_all<std::bit_or<>>},
    {"bit_xor", 1, 1, integer_array_type, bits_of_all<std::bit_xor<>>},
    {"corr", 2, 2, two_columns<kFloat8>, of_both<correlation>},
    {"covar_pop", 2, 2, two_columns<kFloat8>, of_both<covariance>},
    {"covar_samp", 2, 2, two_columns<kFloat8>, of_both<sample_covariance>},
    {"regr_avgx", 2, 2, two_columns<kFloat8>, of_both<average_x>},
    {"regr_avgy", 2, 2, two_columns<kFloat8>, of_both<average_y>},
    {"regr_count", 2, 2, two_columns<kBigint>, count_of_pairs, false},
    {"regr_intercept", 2, 2, two_columns<kFloat8>, of_both<intercept>},
    {"regr_r2", 2, 2, two_columns<kFloat8>, of_both<fit>},
    {"regr_slope", 2, 2, two_columns<kFloat8>, of_both<slope>},
    {"regr_sxx", 2, 2, two_columns<kFloat8>, of_both<sum_xx>},
    {"regr_sxy", 2, 2, two_columns<kFloat8>, of_both<sum_xy>},
    {"regr_syy", 2, 2, two_columns<kFloat8>, of_both<sum_yy>},
};

}  // namespace

std::span<const ArrayFunction> statistics_functions() { return kStatistics; }

PairResult find_pair_statistic(std::string_view name) {
  constexpr std::pair<std::string_view, PairResult> kResults[] = {
      {"corr", correlation},    {"covar_pop", covariance}, {"covar_samp", sample_covariance},
      {"regr_avgx", average_x}, {"regr_avgy", average_y},  {"regr_intercept", intercept},
      {"regr_r2", fit},         {"regr_slope", slope},     {"regr_sxx", sum_xx},
      {"regr_sxy", sum_xy},     {"regr_syy", sum_yy},
  };
  for (const auto& [known, result] : kResults) {
    if (known == name) return result;
  }
  return nullptr;
}

}  // namespace weir::columnar
