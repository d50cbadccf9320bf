#include "weir/intake/record_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fmt/format.h>

namespace weir::intake {
namespace {

using testing::HasSubstr;

// "key|value|header=..|partition|timestamp", or the error.
std::string read(std::string_view text, const RecordRules& rules) {
  const Result<ParsedRecord> record = read_record(text, rules);
  if (!record) return record.error().message();
  std::string shown = record->key.value_or("-") + "|" + record->decoded_value.value_or(std::string(record->value.value_or("-")));
  for (const auto& [name, value] : record->headers) shown += "|" + name + "=" + value.value_or("-");
  if (record->partition) shown += fmt::format("|p{}", *record->partition);
  if (record->timestamp != kNoTimestamp) shown += fmt::format("|t{}", record->timestamp);
  return shown;
}

// Property: a value is stored byte for byte, and the named field becomes its key. Fails if numbers are reformatted, so that 1.10
// becomes 1.1 or a long id is rounded.
TEST(RecordText, plain) {
  EXPECT_EQ(read("{ \"price\": 1.10, \"id\": 12345678901234567890 }", {}), "-|{ \"price\": 1.10, \"id\": 12345678901234567890 }");
  EXPECT_EQ(read("{\"user\":412}", {.key_field = "user"}), "412|{\"user\":412}");
  EXPECT_EQ(read("{\"user\":\"a\\\"b\"}", {.key_field = "user"}), "a\"b|{\"user\":\"a\\\"b\"}");
  EXPECT_EQ(read("{\"us\\u0065r\":7}", {.key_field = "user"}), "7|{\"us\\u0065r\":7}");
  EXPECT_EQ(read("{\"user\":null}", {.key_field = "user"}), "-|{\"user\":null}");
  EXPECT_EQ(read("{\"usr\":7}", {.key_field = "user"}), "key field \"user\" is missing");
  EXPECT_THAT(read("{\"a\":", {}), HasSubstr("expected a value"));
}

// Property: an envelope can set every part of a record, and a misspelled field is rejected instead of ignored.
TEST(RecordText, envelopes) {
  const RecordRules rules{.uses_envelopes = true};
  EXPECT_EQ(
      read("{\"key\":\"k\",\"value\":{\"a\":1.0},\"headers\":{\"h\":\"x\",\"n\":null,\"m\":3},\"partition\":2,\"timestamp\":99}",
           rules),
      "k|{\"a\":1.0}|h=x|n=-|m=3|p2|t99");
  EXPECT_EQ(read("{\"value\":\"plain text\"}", rules), "-|plain text");
  EXPECT_EQ(read("{\"key\":7,\"value\":null}", rules), "7|-");
  EXPECT_THAT(read("{\"key\":7}", rules), HasSubstr("no \"value\""));
  EXPECT_THAT(read("{\"value\":1,\"keys\":7}", rules), HasSubstr("unknown envelope field \"keys\""));
  EXPECT_THAT(read("{\"value\":1,\"partition\":-1}", rules),
              HasSubstr("\"partition\" must be an integer from 0 to 2147483647, not -1"));
  EXPECT_THAT(read("{\"value\":1,\"timestamp\":\"now\"}", rules), HasSubstr("\"timestamp\" must be"));
  EXPECT_THAT(read("{\"value\":1,\"headers\":[]}", rules), HasSubstr("\"headers\" must be an object"));
  EXPECT_THAT(read("[1]", rules), HasSubstr("an envelope must be an object"));
}

}  // namespace
}  // namespace weir::intake
