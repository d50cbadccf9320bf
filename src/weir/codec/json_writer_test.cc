#include "weir/codec/json_writer.h"

#include <limits>
#include <vector>

#include <gtest/gtest.h>

#include "weir/base/ids.h"
#include "weir/codec/json.h"

namespace weir::codec {
namespace {

// Property: commas stand between siblings and nowhere else. Fails if an empty or nested container loses or gains a comma.
TEST(JsonWriter, separates_nested_values) {
  JsonWriter json;
  json.begin_object().key("a").begin_array().end_array().key("b").begin_array();
  json.begin_object().end_object().null().raw("{\"x\":1}").array(std::vector<int>{1, 2}).end_array().field("c", "d").end_object();
  EXPECT_EQ(json.take(), R"({"a":[],"b":[{},null,{"x":1},[1,2]],"c":"d"})");
  EXPECT_EQ(json.value(1).take_line(), "1\n");
  EXPECT_EQ(json.size(), 0u);
}

// Property: each C++ type is written as its JSON type. Fails if a literal becomes true, or an optional or a byte is misread.
TEST(JsonWriter, writes_each_type) {
  JsonWriter json;
  json.begin_array().value("a").value(std::string("b")).value(true).value(int8_t{-1}).value(INT64_MIN).value(UINT64_MAX);
  json.value(BrokerId(7)).value(std::optional<int>()).value(std::optional<int>(3)).value(std::optional<BrokerId>());
  json.value(std::optional<bool>(false)).value(std::optional<std::string>("c")).end_array();
  EXPECT_EQ(json.take(), R"(["a","b",true,-1,-9223372036854775808,18446744073709551615,7,null,3,null,false,"c"])");
}

// Property: every double yields valid JSON. Fails if NaN or an infinity is written as a word.
TEST(JsonWriter, writes_doubles) {
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  JsonWriter json;
  json.begin_array().value(0.1).value(2.0).value(1e300).fixed(1.5, 3).fixed(2.7, 0);
  json.value(std::numeric_limits<double>::quiet_NaN()).value(kInfinity).fixed(-kInfinity, 1).end_array();
  EXPECT_EQ(json.take(), "[0.1,2,1e+300,1.500,3,null,null,null]");
}

// Property: keys and strings parse back unchanged. Fails if the fast path copies a character that needs an escape.
TEST(JsonWriter, escapes_keys_and_strings) {
  for (int code = 0; code < 0x80; ++code) {
    const std::string text = std::string("é") + static_cast<char>(code);
    const auto parsed = parse_json(JsonWriter().begin_object().field(text, text).end_object().take());
    ASSERT_TRUE(parsed.has_value()) << code;
    ASSERT_NE(parsed->field(text), nullptr) << code;
    EXPECT_EQ(parsed->field(text)->text, text);
  }
}

}  // namespace
}  // namespace weir::codec
