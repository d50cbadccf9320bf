#include "weir/streams/ops/aggregate/exact_sum.h"

#include <cmath>
#include <limits>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "weir/base/prng.h"

namespace weir::streams {
namespace {

using columnar::Numeric;

// Property: the sum of doubles is exact and rounded once, in any order, and a retracted value leaves no error. Fails with plain
// addition, where 1e16 + 1 - 1e16 is 0.
TEST(ExactSum, float_sum_is_rounded_once) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    Prng random(seed);
    FloatSum sum;
    __int128 exact = 0;  // in units of 2^-40
    std::vector<std::pair<double, int64_t>> noise;
    for (size_t i = 0; i < 40; ++i) {
      const int64_t units = static_cast<int64_t>(random.next()) >> random.below(63);
      const double value = std::ldexp(static_cast<double>(units), -40);
      const int64_t weight = random.between(-3, 3);
      sum.add(value, weight);
      exact += static_cast<__int128>(std::ldexp(value, 40)) * weight;
      noise.emplace_back(std::ldexp(static_cast<double>(units), static_cast<int>(random.between(-1100, 960))), weight);
      sum.add(noise.back().first, weight);
    }
    for (const auto& [value, weight] : noise) sum.add(value, -weight);
    ASSERT_EQ(sum.value(), std::ldexp(static_cast<double>(exact), -40)) << "seed " << seed;
  }
}

// Property: overflow, infinities and NaN behave as in PostgreSQL, and the sum recovers when those values are retracted.
TEST(ExactSum, float_sum_recovers_from_overflow_and_nan) {
  constexpr double kMost = std::numeric_limits<double>::max();
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  FloatSum sum;
  sum.add(0.1, 1);
  sum.add(kMost, 2);
  EXPECT_EQ(sum.value(), std::nullopt);
  sum.add(-kInfinity, 1);
  EXPECT_EQ(sum.value(), -kInfinity);
  sum.add(kInfinity, 1);
  EXPECT_TRUE(std::isnan(*sum.value()));
  sum.add(kInfinity, -1);
  sum.add(-kInfinity, -1);
  sum.add(std::nan(""), 1);
  EXPECT_TRUE(std::isnan(*sum.value()));
  sum.add(std::nan(""), -1);
  sum.add(-kMost, 2);
  EXPECT_EQ(sum.value(), 0.1);
  sum.add(std::numeric_limits<double>::denorm_min(), 3);
  sum.add(0.1, -1);
  EXPECT_EQ(sum.value(), 3 * std::numeric_limits<double>::denorm_min());
}

// Property: a sum of decimals is exact at the largest scale, and recovers from overflow when rows are retracted. Fails if an
// overflow is sticky or wraps around.
TEST(ExactSum, decimal_sum_recovers_from_overflow) {
  constexpr __int128 kMost = static_cast<__int128>(9'999'999'999'999'999'999u) * 10'000'000'000'000'000'000u;
  DecimalSum sum;
  sum.add(Numeric::of(-150, 2), 1);
  sum.add(Numeric::of(2), 3);
  sum.add(Numeric::of(1, 3), -1);
  EXPECT_EQ(text_of(*sum.value()), "4.499");
  sum.add(Numeric::of(kMost), 1000);
  EXPECT_EQ(sum.value(), std::nullopt);
  sum.add(Numeric::of(-kMost), 999);
  EXPECT_EQ(sum.value(), std::nullopt);
  sum.add(Numeric::of(kMost), -1);
  EXPECT_EQ(text_of(*sum.value()), "4.499");
}

// Property: the scale of a sum is the largest scale of its remaining values. Fails if a retracted value leaves extra digits, or
// makes a large sum overflow.
TEST(ExactSum, decimal_scale_shrinks_after_retraction) {
  RetractableDecimalSum sum;
  sum.add(Numeric::of(-150, 2), 1);
  sum.add(Numeric::of(-1, 38), 1);
  sum.add(Numeric::of(7, 20), 2);
  sum.add(Numeric::of(-1, 38), -1);
  EXPECT_EQ(text_of(*sum.value()), "-1.49999999999999999986");
  sum.add(Numeric::of(7, 20), -2);
  EXPECT_EQ(text_of(*sum.value()), "-1.50");
  sum.add(Numeric::of(static_cast<__int128>(1) << 100), 1);
  EXPECT_EQ(text_of(*sum.value()), "1267650600228229401496703205374.50");
  sum.add(Numeric::of(-150, 2), -1);
  EXPECT_EQ(text_of(*sum.value()), "1267650600228229401496703205376");
}

}  // namespace
}  // namespace weir::streams
