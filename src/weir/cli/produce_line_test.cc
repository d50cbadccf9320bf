#include "weir/cli/produce_line.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::cli {
namespace {

using testing::HasSubstr;

constexpr LineRules kObjects{.json = true};

std::string why_not(std::string_view line) {
  const Result<LineRecord> record = parse_line(line, kObjects);
  return record ? "taken" : record.error().message();
}

// Property: the output of `weir consume --json` is accepted, and any other object is rejected. Fails if an event with a "value"
// field is stored as only that field.
TEST(ProduceLine, rejects_unknown_and_duplicate_fields) {
  const Result<LineRecord> record = parse_line(
      R"({"topic":"t","partition":3,"offset":7,"timestamp":5,"key":"a","value_base64":"AAE=","headers":[{"key":"h","value":null}]})",
      kObjects);
  ASSERT_TRUE(record) << record.error().message();
  EXPECT_EQ(record->key, "a");
  EXPECT_EQ(record->value, std::string("\0\1", 2));
  EXPECT_EQ(record->timestamp, 5);
  EXPECT_EQ(record->headers.size(), 1u);
  EXPECT_THAT(why_not(R"({"sensor":"a","value":21.5})"), HasSubstr("unknown field \"sensor\" in a record"));
  EXPECT_THAT(why_not(R"({"sensor":"a","value":21.5})"), HasSubstr("--input lines"));
  EXPECT_THAT(why_not(R"({"value":1,"value":2})"), HasSubstr("duplicate field \"value\""));
  EXPECT_THAT(why_not(R"({"value":"a","value_base64":"AAE="})"), HasSubstr("cannot both be specified"));
  EXPECT_THAT(why_not(R"({"value":1,"headers":"a"})"), HasSubstr("must be an object or an array"));
  EXPECT_THAT(why_not(R"({"value":1,"headers":[{"key":"a","vlaue":"b"}]})"), HasSubstr("unknown field \"vlaue\" in a header"));
}

// Property: a blank line is skipped only where a JSON object or a separator is required.
TEST(ProduceLine, empty_lines) {
  EXPECT_TRUE(is_blank("", kObjects));
  EXPECT_TRUE(is_blank(" \t", kObjects));
  EXPECT_TRUE(is_blank("", {.separator = "\t"}));
  EXPECT_FALSE(is_blank("\t", {.separator = "\t"}));  // an empty key and an empty value
  EXPECT_FALSE(is_blank("", {}));                     // an empty value
}

}  // namespace
}  // namespace weir::cli
