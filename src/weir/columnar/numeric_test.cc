#include "weir/columnar/numeric.h"

#include <gtest/gtest.h>

namespace weir::columnar {
namespace {

Numeric number(std::string_view text) {
  const auto parsed = parse_numeric(text);
  EXPECT_TRUE(parsed.has_value()) << text;
  return parsed.value_or(Numeric{});
}

std::string shown(const NumericResult& result) {
  if (result) return text_of(*result);
  return result.error() == NumericFault::kOverflow ? "overflow" : "division by zero";
}

// Property: text survives a round trip, including trailing zeros. Invalid text and more than 38 digits are rejected.
TEST(Numeric, text_round_trips) {
  for (const char* text : {"0", "0.00", "-12.50", "129.90", "0.05", "-0.001", "99999999999999999999999999999999999999",
                           "-0.00000000000000000000000000000000000001", "123456789012345678901234567890.12345678"}) {
    EXPECT_EQ(text_of(number(text)), text);
  }
  EXPECT_EQ(text_of(number("1e3")), "1000");
  EXPECT_EQ(text_of(number("1.50E1")), "15.0");
  EXPECT_EQ(text_of(number("25e-3")), "0.025");
  EXPECT_EQ(text_of(number("-0")), "0");
  EXPECT_EQ(text_of(number("+.5")), "0.5");
  EXPECT_EQ(text_of(number("000000000000000000000000000000000000000000012.0")), "12.0");
  for (const char* text : {"", "-", ".", "1.2.3", "1e", "e5", "0x10", "12a", " 1", "1 ", "--1", "1e+-2", "NaN", "1e38",
                           "1e999999999999", "100000000000000000000000000000000000000", "1e-39"}) {
    EXPECT_FALSE(parse_numeric(text).has_value()) << text;
  }
}

// Property: results have the value and scale that PostgreSQL 15 returns.
TEST(Numeric, computes_as_postgresql) {
  EXPECT_EQ(shown(add(number("1.5"), number("2.25"))), "3.75");
  EXPECT_EQ(shown(subtract(number("1.00"), number("1"))), "0.00");
  EXPECT_EQ(shown(multiply(number("-1.50"), number("0.2"))), "-0.300");
  EXPECT_EQ(shown(divide(number("10"), number("3"))), "3.3333333333333333");
  EXPECT_EQ(shown(divide(number("1"), number("3"))), "0.33333333333333333333");
  EXPECT_EQ(shown(divide(number("1"), number("0.0"))), "division by zero");
  EXPECT_EQ(shown(remainder(number("-7.5"), number("2"))), "-1.5");
  EXPECT_EQ(shown(round_to(number("2.5"), 0)), "3");
  EXPECT_EQ(shown(round_to(number("-1250"), -2)), "-1300");
  EXPECT_EQ(shown(round_to(number("1.5"), 3)), "1.500");
  EXPECT_EQ(shown(add(number("99999999999999999999999999999999999999"), number("1"))), "overflow");
  EXPECT_EQ(compare(number("1.0"), number("1.00")), std::strong_ordering::equal);
  EXPECT_EQ(compare(number("-1.5"), number("-1.25")), std::strong_ordering::less);
}

}  // namespace
}  // namespace weir::columnar
