#include "weir/base/text.h"

#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace weir {
namespace {

// Property: only the ASCII letters change case. Fails if their neighbors in ASCII or the bytes of UTF-8 sequences change.
TEST(Text, case_conversion_is_ascii_only) {
  EXPECT_EQ(ascii_lower("@AZ[`az{É"), "@az[`az{É");
  EXPECT_EQ(ascii_upper("@AZ[`az{é"), "@AZ[`AZ{é");
  EXPECT_TRUE(equals_ignore_case("Content-Type", "content-TYPE"));
  EXPECT_FALSE(equals_ignore_case("a", "ab"));
  EXPECT_FALSE(equals_ignore_case("[", "{"));
}

// Property: the whole text must be one number. Fails if a prefix, a plus sign or whitespace is accepted.
TEST(Text, parse_integer_takes_the_whole_text) {
  EXPECT_EQ(parse_integer<int32_t>("007"), 7);
  EXPECT_EQ(parse_integer<int32_t>("-12"), -12);
  EXPECT_EQ(parse_integer<uint32_t>("fF", {.base = 16}), 255U);
  EXPECT_FALSE(parse_integer<uint32_t>("0xff", {.base = 16}));
  for (const std::string_view text : {"", "-", "+1", " 1", "1 ", "1x", "1.0", "1e3", "ff"})
    EXPECT_FALSE(parse_integer<int64_t>(text)) << text;
}

// Property: both bounds are inclusive, and default to the range of the type. Fails if a number wraps around.
TEST(Text, parse_integer_checks_the_range) {
  EXPECT_EQ(parse_integer<int32_t>("1", {.min = 1, .max = 3}), 1);
  EXPECT_EQ(parse_integer<int32_t>("3", {.min = 1, .max = 3}), 3);
  EXPECT_FALSE(parse_integer<int32_t>("0", {.min = 1, .max = 3}));
  EXPECT_FALSE(parse_integer<int32_t>("4", {.min = 1, .max = 3}));
  EXPECT_EQ(parse_integer<int64_t>("-9223372036854775808"), INT64_MIN);
  EXPECT_EQ(parse_integer<uint64_t>("18446744073709551615"), UINT64_MAX);
  EXPECT_FALSE(parse_integer<int16_t>("32768"));
  EXPECT_FALSE(parse_integer<uint64_t>("-0"));
}

// Property: trim removes the given characters from both ends only. Fails on a blank string or if inner spaces are lost.
TEST(Text, trim_removes_both_ends) {
  EXPECT_EQ(trim(" \t a b\r\n"), "a b");
  EXPECT_EQ(trim(" a\n ", " \t"), "a\n");
  EXPECT_EQ(trim("  "), "");
  EXPECT_EQ(trim(""), "");
}

// Property: each kind of typo is one edit. Fails if a transposition counts as two.
TEST(Text, edit_distance_counts_typos) {
  for (const char* typo : {"lenght", "lengt", "lengths", "lemgth"}) EXPECT_EQ(edit_distance(typo, "length"), 1u) << typo;
  EXPECT_EQ(edit_distance("", "abc"), 3u);
  EXPECT_EQ(edit_distance("abc", ""), 3u);
  EXPECT_EQ(edit_distance("kitten", "sitting"), 3u);
}

// Property: the first closest candidate within the limit is suggested. Fails if an unrelated short name is.
TEST(Text, closest_match_respects_the_limit) {
  const std::vector<std::string> names = {"click", "clicks", "clocks", "ab"};
  EXPECT_EQ(closest_match("clacks", names, 2), "clicks");
  EXPECT_EQ(closest_match("clacks", names, 0), "");
  EXPECT_EQ(closest_match("xy", names, 2), "");
}

// Property: both alphabets encode and decode every length of the last group. Fails if the padding or the last bits are wrong.
TEST(Text, base64_round_trips) {
  const std::pair<std::string_view, std::string_view> cases[] = {{"", ""},        {"f", "Zg=="},          {"fo", "Zm8="},
                                                                 {"foo", "Zm9v"}, {"foobar", "Zm9vYmFy"}, {"\xfb\xff", "+/8="}};
  for (const auto& [plain, encoded] : cases) {
    EXPECT_EQ(base64_encode(as_bytes(plain)), encoded);
    EXPECT_EQ(base64_decode(encoded), to_bytes(plain));
    EXPECT_EQ(base64url_decode(base64url_encode(as_bytes(plain))), to_bytes(plain));
  }
  EXPECT_EQ(base64url_encode(as_bytes("\xfb\xff")), "-_8");
}

// Property: malformed base64 is rejected. Fails if padding in the middle, whitespace or the other alphabet is accepted.
TEST(Text, base64_rejects_malformed_input) {
  for (const char* text : {"Zg", "Zg=", "Z===", "====", "Zg==Zg==", "Z=g=", "Zm9\n", "-_8=", "Zm\xc3\xa9"}) {
    EXPECT_FALSE(base64_decode(text).has_value()) << text;
  }
  for (const char* text : {"Z", "Zg==", "+/8"}) EXPECT_FALSE(base64url_decode(text).has_value()) << text;
}

}  // namespace
}  // namespace weir
