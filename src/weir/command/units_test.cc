#include "weir/command/units.h"

#include <gtest/gtest.h>

namespace weir::command {
namespace {

// Property: durations in both spellings; M is minutes only behind T. Fails when units are confused.
TEST(Units, durations) {
  EXPECT_EQ(*parse_timespan("500ms"), 500);
  EXPECT_EQ(*parse_timespan("2h30m"), 9'000'000);
  EXPECT_EQ(*parse_timespan("1.5d"), 129'600'000);
  EXPECT_EQ(*parse_timespan("P1DT2H"), 93'600'000);
  EXPECT_EQ(*parse_timespan("PT1H30M"), 5'400'000);
  EXPECT_EQ(*parse_timespan("PT0.5S"), 500);
  EXPECT_EQ(*parse_timespan("5min"), 300'000);
  EXPECT_EQ(*parse_timespan("2H"), 7'200'000);
  for (const char* wrong : {"", "5", "h", "P", "PT", "P1M", "-1h", "1y", "1e99d", "100001d", "nand", "infs", "2h30"}) EXPECT_FALSE(parse_timespan(wrong)) << wrong;
}

// Property: sizes are powers of 1024, whole or not; what no file could have is none. Fails when a number that does not fit is cut
// to one that does.
TEST(Units, sizes) {
  EXPECT_EQ(*parse_byte_count("4096"), 4096u);
  EXPECT_EQ(*parse_byte_count("16k"), 16384u);
  EXPECT_EQ(*parse_byte_count("1.5MiB"), 1572864u);
  EXPECT_EQ(*parse_byte_count("2G"), uint64_t{2} << 30);
  for (const char* wrong : {"", "k", "-1", "5x", "nan", "inf", "1e300", "1e30g", "1 k"}) EXPECT_FALSE(parse_byte_count(wrong)) << wrong;
}

// Property: a number is what was typed, or a sentence says which would do. Fails when digits behind a number are left out, when a zero in
// front makes it octal, or when a bound is printed as a type's.
TEST(Units, numbers) {
  EXPECT_EQ(parse_number<int32_t>("+10", {}), 10);
  EXPECT_EQ(parse_number<int32_t>("010", {}), 10);
  EXPECT_EQ(parse_number<uint64_t>("0x1F", {}), 31u);
  EXPECT_EQ(parse_number<double>("2.5", {0}), 2.5);
  const auto why = [](const auto& number) { return number ? "taken" : number.error().message(); };
  EXPECT_EQ(why(parse_number<uint64_t>("5g", {})), "\"5g\" is not an integer of at least 0");
  EXPECT_EQ(why(parse_number<int32_t>("-1", {1})), "\"-1\" is not an integer of at least 1");
  EXPECT_EQ(why(parse_number<int64_t>("1.5", {})), "\"1.5\" is not an integer");
  EXPECT_EQ(why(parse_number<uint16_t>("70000", {0, 65'534})), "\"70000\" is not an integer from 0 to 65534");
  EXPECT_EQ(why(parse_number<double>("nan", {0})), "\"nan\" is not a number of at least 0");
  EXPECT_EQ(why(parse_number<int32_t>("", {})), "\"\" is not an integer");
}

}  // namespace
}  // namespace weir::command
