#include <cmath>

#include <gtest/gtest.h>

#include "weir/columnar/expression/expression_fixture_test.h"
#include "weir/columnar/functions/math_v1.h"

namespace weir::columnar::testing {
namespace {

// Property: a computed NaN has the sign that x86-64 gives it. Fails on ARM64 if the processor's NaN reaches a row.
TEST(PortableResults, a_computed_nan_is_negative) {
  const auto is_negative = [](std::string_view name, double a, double b) {
    const Type type{TypeKind::kFloat8};
    return std::signbit(
        std::get<double>(constant(*call(name, {make_literal({type, a}), make_literal({type, b})})).value().datum));
  };
  EXPECT_TRUE(is_negative("+", HUGE_VAL, -HUGE_VAL));
  EXPECT_TRUE(is_negative("-", HUGE_VAL, HUGE_VAL));
  EXPECT_TRUE(is_negative("*", HUGE_VAL, 0));
  EXPECT_TRUE(is_negative("/", HUGE_VAL, HUGE_VAL));
  EXPECT_FALSE(is_negative("-", 1, std::nan("")));
}

// Property: only the earlier functions that use a long double or cbrt() depend on the processor. Fails if a view would get a
// needless warning on ARM64, or none.
TEST(PortableResults, earlier_functions_are_recognized) {
  const ExpressionPtr n = make_column(0, {TypeKind::kNumeric}, "n");
  const ExpressionPtr f = make_column(1, {TypeKind::kFloat8}, "f");
  EXPECT_TRUE(depends_on_processor(*call("abs", {make_call_with_math_v1("ln", {n}).value()})));
  EXPECT_TRUE(depends_on_processor(*make_call_with_math_v1("^", {n, n}).value()));
  EXPECT_TRUE(depends_on_processor(*make_call_with_math_v1("cbrt", {f}).value()));
  EXPECT_FALSE(depends_on_processor(*make_call_with_math_v1("^", {n, integer(2)}).value()));
  EXPECT_FALSE(depends_on_processor(*make_call_with_math_v1("ln", {f}).value()));
  EXPECT_FALSE(depends_on_processor(*call("ln", {n})));
}

}  // namespace
}  // namespace weir::columnar::testing
