#include "weir/intake/json_scan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/codec/json.h"

namespace weir::intake {
namespace {

using testing::HasSubstr;

std::string error_of(std::string_view text) {
  const Result<void> checked = check_json(text);
  return checked ? "" : checked.error().message();
}

// Property: exactly one JSON value is accepted, and anything else is rejected with the offset and the expected token. Fails if a
// record is stored that consumers cannot parse.
TEST(JsonScan, reports_the_expected_token) {
  for (const char* good : {"1", "-0.5e+3", "\"a\\u00e9\\n\"", "{}", "[]", "{\"a\":[1,{\"b\":null}],\"a\":true}", "[ 1 , 2 ]",
                           "\"\\ud83e\\udd8a\""}) {
    EXPECT_EQ(error_of(good), "") << good;
  }
  EXPECT_EQ(error_of("{\"a\" 1}"), "expected \":\" at byte 6, found \"1}\"");
  EXPECT_THAT(error_of("{\"a\":}"), HasSubstr("expected a value at byte 6"));
  EXPECT_THAT(error_of("{\"a\":1"), HasSubstr("expected \",\" or \"}\" at byte 7, found the end of the input"));
  EXPECT_THAT(error_of("[1,]"), HasSubstr("expected a value at byte 4"));
  for (const char* bad : {"",
                          "01",
                          "1.",
                          "+1",
                          ".5",
                          "nul",
                          "tru e",
                          "1 2",
                          "{a:1}",
                          "{'a':1}",
                          "[1}",
                          "\"a\nb\"",
                          "\"\\x\"",
                          "\"\\u12g4\"",
                          "\"\\ud83e\"",
                          "\"\\udd8a\"",
                          "\"\xff\"",
                          "\"abc",
                          "NaN",
                          "{\"a\":1,}",
                          "\xef\xbb\xbf{}"}) {
    EXPECT_NE(error_of(bad), "") << bad;
  }
  EXPECT_THAT(error_of(std::string(300, '[') + std::string(300, ']')), HasSubstr("200 levels"));
}

// Property: the scanner agrees with codec::parse_json on randomly corrupted input.
TEST(JsonScan, agrees_with_the_parser) {
  constexpr std::string_view kGood = "{\"event\":\"view\",\"n\":[1,-2.5e3,{\"x\":null,\"y\":true}],\"t\":\"a\\\"\\u0041\\\\b\"}";
  constexpr std::string_view kSpoilers = "{}[]\",:\\0123.eE+-truefalsn /u\x01";
  Prng random(7);
  size_t good = 0;
  for (int round = 0; round < 4'000; ++round) {
    std::string text(kGood);
    for (uint64_t changes = random.below(3); changes > 0; --changes)
      text[random.below(text.size())] = kSpoilers[random.below(kSpoilers.size())];
    const bool is_good = codec::parse_json(text).has_value();
    ASSERT_EQ(check_json(text).has_value(), is_good) << text;
    good += is_good ? 1 : 0;
  }
  EXPECT_GT(good, 1'000u);
  EXPECT_LT(good, 3'800u);
}

// Property: the members of the top-level object are returned as written, and nested members are not.
TEST(JsonScan, members) {
  std::vector<RawMember> members;
  ASSERT_TRUE(check_json("{ \"a\" : {\"b\":1} , \"c\\u0041\":\"x\" }", &members));
  ASSERT_EQ(members.size(), 2u);
  EXPECT_EQ(members[0].name, "\"a\"");
  EXPECT_EQ(members[0].value, "{\"b\":1}");
  EXPECT_EQ(text_of_string(members[1].name), "cA");
  EXPECT_EQ(text_of_string(members[1].value), "x");
}

}  // namespace
}  // namespace weir::intake
