// The expected values are PostgreSQL 15's.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/columnar/expression/expression_fixture_test.h"
#include "weir/columnar/row.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar::testing {
namespace {

using ::testing::HasSubstr;
using enum TypeKind;

ExpressionPtr json(const char* text) { return typed(kJsonb, text); }

// Property: jsonb prints as in PostgreSQL. Fails if the key order, whitespace or number format of the input is preserved.
TEST(Json, prints_canonical_text) {
  const std::pair<const char*, const char*> rows[] = {
      {R"({"b":1,"a":[1,2.50,1e3,-0,-0.0],"aa":{},"c":1,"c":2})", R"({"a": [1, 2.50, 1000, 0, 0.0], "b": 1, "c": 2, "aa": {}})"},
      {R"(["x\u00e9\u0001\/\t\"\\\ud83d\ude00" , null,true,[] ])", "[\"x\u00e9\\u0001/\\t\\\"\\\\\U0001F600\", null, true, []]"},
      {" 1.5e-3 ", "0.0015"},
  };
  for (const auto& [written, expected] : rows) {
    EXPECT_EQ(result(json(written)), expected);
    EXPECT_EQ(result(*make_cast(json(written), {kText})), expected);
    EXPECT_EQ(result(json(expected)), expected) << "not the same after reading it again";
  }
  EXPECT_EQ(result(*make_cast(typed(kText, "{a:1}"), {kJsonb})), "!invalid input syntax for type json");
}

// Property: -> returns JSON, ->> returns text, and a missing item is NULL. Fails if -> maps JSON null to NULL, if ->> does not,
// or if a bracket inside a string is counted.
TEST(Json, extracts_fields_and_elements) {
  const ExpressionPtr event =
      json(R"({"id": 7, "tags": ["a", "]}", {"x\"y": 1.50}], "none": null, "": "empty", "name": "Zo\u00eb\n"})");
  const auto part = [](std::string_view name, const ExpressionPtr& of, const ExpressionPtr& key) {
    return result(call(name, {of, key}));
  };
  EXPECT_EQ(part("->", event, quoted("id")), "7");
  EXPECT_EQ(part("->", event, quoted("name")), "\"Zo\u00eb\\n\"");
  EXPECT_EQ(part("->>", event, quoted("name")), "Zo\u00eb\n");
  EXPECT_EQ(part("->>", event, quoted("")), "empty");
  EXPECT_EQ(part("->", event, quoted("none")), "null");
  EXPECT_EQ(part("->>", event, quoted("none")), "-");
  EXPECT_EQ(part("->", event, quoted("ID")), "-");
  const ExpressionPtr tags = call("->", {event, quoted("tags")});
  EXPECT_EQ(part("->>", tags, integer(1)), "]}");
  EXPECT_EQ(part("->", tags, integer(-1)), R"({"x\"y": 1.50})");
  EXPECT_EQ(part("->", tags, integer(3)), "-");
  EXPECT_EQ(part("->", tags, quoted("0")), "-");
  EXPECT_EQ(part("#>>", event, quoted("{tags,2,\"x\\\"y\"}")), "1.50");
  EXPECT_EQ(part("#>", event, quoted("{tags,-2}")), "\"]}\"");
  EXPECT_EQ(part("#>", event, quoted("{tags,one}")), "-");
  EXPECT_THAT(error_of("#>", {event, quoted("tags")}), HasSubstr("{items,0,name}"));
  EXPECT_EQ(part("?", event, quoted("tags")), "t");
  EXPECT_EQ(part("?", tags, quoted("a")), "t");
  EXPECT_EQ(part("?", tags, quoted("x\"y")), "f");
  EXPECT_EQ(result(call("jsonb_array_length", {tags})), "3");
  EXPECT_EQ(result(call("jsonb_typeof", {tags})), "array");
}

// Property: jsonb is compared by value: 1.50 equals 1.5, and both have the same key. Fails if trailing zeros split a group.
TEST(Json, equality) {
  EXPECT_EQ(result(call("=", {json(R"({"a": 1.50, "b": "1.50"})"), json(R"({"b": "1.50", "a": 1.5})")})), "t");
  EXPECT_EQ(result(call("<>", {json("\"1.50\""), json("\"1.5\"")})), "t");
  EXPECT_EQ(result(call("is not distinct from", {json("[1.0]"), json("[1]")})), "t");
  EXPECT_EQ(result(call("@>", {json(R"({"a": [1, {"b": 2.0}], "c": 3})"), json(R"({"a": [{"b": 2}]})")})), "t");
  EXPECT_EQ(result(call("@>", {json(R"({"a": ["x"]})"), json(R"({"a": "x"})")})), "f");
  EXPECT_EQ(result(call("<@", {json("[2, 2]"), json("[1, 2]")})), "t");
  std::string a, b, c;
  append_key(a, {{kJsonb}, std::string("[1.50, \"0.0\"]")});
  append_key(b, {{kJsonb}, std::string("[1.5, \"0.0\"]")});
  append_key(c, {{kJsonb}, std::string("[1.5, \"0\"]")});
  EXPECT_EQ(a, b);
  EXPECT_NE(b, c);
  // These bytes are stored in the state of views and must not change.
  EXPECT_EQ(b, std::string("\1[1.5, \"0.0\"]\0", 14));
}

// Property: ORDER BY and < use the jsonb ordering. Fails if 10 sorts before 9.
TEST(Json, order) {
  std::string before;
  for (const char* text :
       {"[]", "null", R"("a")", R"("b")", "9", "10.5", "false", "true", "[1, 2]", R"({"a": 2})", R"({"b": 1})"}) {
    std::string place;
    append_ordered_text(place, text, {kJsonb});
    EXPECT_LT(before, place) << text;
    before = place;
  }
}

// Property: views of planner versions 1 to 5 find their stored sort keys.
TEST(Json, earlier_ordered_key) {
  const ZoneContext context{.zone = {}, .has_wide_json_numbers = false};
  const TimeZoneScope scope(context);
  std::string key;
  append_ordered_text(key, "1e40", {kJsonb});
  EXPECT_EQ(key, std::string("\6\x81\1\0\3\x80\0\1", 8) + "1e40" + '\0');
}

// Property: only a JSON number casts to a number, and only a JSON boolean to a boolean. Fails if "1" casts to 1.
TEST(Json, casts) {
  const auto cast = [](const char* text, Type to) { return result(make_cast(json(text), to).value_or(null())); };
  EXPECT_EQ(cast("2.5", {kInteger}), "3");
  EXPECT_EQ(cast("1.5", {kNumeric, 4, 2}), "1.50");
  EXPECT_EQ(cast("0.1", {kFloat8}), "0.1");
  EXPECT_EQ(cast("true", {kBoolean}), "t");
  EXPECT_EQ(cast("99999999999", {kInteger}), "!integer out of range");
  EXPECT_EQ(cast("\"1\"", {kInteger}), "!cannot cast jsonb string to type integer");
  EXPECT_EQ(cast("null", {kBoolean}), "!cannot cast jsonb null to type boolean");
  EXPECT_EQ(cast("1", {kBoolean}), "!cannot cast jsonb numeric to type boolean");
}

}  // namespace
}  // namespace weir::columnar::testing
