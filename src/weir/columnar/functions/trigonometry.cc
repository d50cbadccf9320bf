// Trigonometric and hyperbolic functions, from the C library. An argument outside the domain is an error, as in PostgreSQL.
#include <cmath>
#include <numbers>

#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

constexpr double kRadiansOfDegree = 0.0174532925199432957692;
constexpr const char* kOutOfRange = "input is out of range";

double pi_value() { return std::numbers::pi; }
double to_degrees(double radians, Row& row) {
  const double degrees = radians / kRadiansOfDegree;
  if (std::isinf(degrees) && !std::isinf(radians) && handles_edge_cases())
    row.fail(SqlState::kNumericValueOutOfRange, "value out of range: overflow");
  return degrees;
}
double to_radians(double degrees) { return degrees * kRadiansOfDegree; }

// For functions that are defined for finite angles only.
template <double (*function)(double)>
double of_angle(double angle, Row& row) {
  if (std::isinf(angle)) row.fail(SqlState::kNumericValueOutOfRange, kOutOfRange);
  return function(angle);
}
double cotangent(double angle) { return 1.0 / std::tan(angle); }

// For functions that are defined from -1 to 1.
template <double (*function)(double)>
double of_ratio(double value, Row& row) {
  if (value < -1 || value > 1) row.fail(SqlState::kNumericValueOutOfRange, kOutOfRange);
  return function(value);
}
double checked_acosh(double value, Row& row) {
  if (value < 1) row.fail(SqlState::kNumericValueOutOfRange, kOutOfRange);
  // Forms of ln(x + sqrt(x^2 - 1)) without overflow or cancellation. They give the results of acosh() on x86-64, whereas the
  // C library for ARM64 fuses the multiplications.
  if (value >= 0x1p28) return std::log(value) + std::numbers::ln2;
  if (value > 2) return std::log(2 * value - 1 / (value + std::sqrt(value * value - 1)));
  const double excess = value - 1;
  return std::log1p(excess + std::sqrt(2 * excess + excess * excess));
}
template <double (*function)(double)>
double unchecked(double value) {
  return function(value);
}
double angle_of_point(double y, double x) { return std::atan2(y, x); }

constexpr Function kTrigonometry[] = {
    {"pi", {}, kFloat8, each<pi_value>, false},
    {"degrees", {kFloat8}, kFloat8, each<to_degrees>},
    {"radians", {kFloat8}, kFloat8, each<to_radians>, false},
    {"sin", {kFloat8}, kFloat8, each<of_angle<std::sin>>},
    {"cos", {kFloat8}, kFloat8, each<of_angle<std::cos>>},
    {"tan", {kFloat8}, kFloat8, each<of_angle<std::tan>>},
    {"cot", {kFloat8}, kFloat8, each<of_angle<cotangent>>},
    {"asin", {kFloat8}, kFloat8, each<of_ratio<std::asin>>},
    {"acos", {kFloat8}, kFloat8, each<of_ratio<std::acos>>},
    {"atan", {kFloat8}, kFloat8, each<unchecked<std::atan>>, false},
    {"atan2", {kFloat8, kFloat8}, kFloat8, each<angle_of_point>, false},
    {"sinh", {kFloat8}, kFloat8, each<unchecked<std::sinh>>, false},
    {"cosh", {kFloat8}, kFloat8, each<unchecked<std::cosh>>, false},
    {"tanh", {kFloat8}, kFloat8, each<unchecked<std::tanh>>, false},
    {"asinh", {kFloat8}, kFloat8, each<unchecked<std::asinh>>, false},
    {"acosh", {kFloat8}, kFloat8, each<checked_acosh>},
    {"atanh", {kFloat8}, kFloat8, each<of_ratio<std::atanh>>},
};

}  // namespace

std::span<const Function> trigonometric_functions() { return kTrigonometry; }

}  // namespace weir::columnar
