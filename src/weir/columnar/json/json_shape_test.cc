#include "weir/columnar/json/json_shape.h"

#include <gtest/gtest.h>

namespace weir::columnar {
namespace {

std::string columns_of(std::initializer_list<std::string_view> records) {
  JsonShape shape;
  for (const std::string_view record : records) EXPECT_TRUE(shape.add(record)) << record;
  std::string text;
  for (const Field& field : shape.fields()) text += (text.empty() ? "" : ", ") + field.name + " " + name_of(field.type);
  return text;
}

// Property: an inferred column accepts every sampled value.
TEST(JsonShape, infers_the_narrowest_type) {
  EXPECT_EQ(columns_of({R"({"id": 7, "price": 2, "ok": true, "name": "a", "tags": [1, 2], "at": {"x": 1}})",
                        R"({"id": -1, "price": 2.50, "ok": null, "name": "b\n", "extra": null})"}),
            "id bigint, price numeric, ok boolean, name text, tags jsonb, at jsonb, extra text");
  EXPECT_EQ(columns_of({R"({"n": 12345678901234567890, "d": 1.5, "mixed": 1})", R"({"n": 1, "d": 1e300, "mixed": "one"})"}),
            "n numeric, d double precision, mixed text");
}

// Property: quoted numbers are numbers only beside unquoted ones, and envelopes are removed. Fails if "007" becomes a number.
TEST(JsonShape, reads_what_the_reader_reads) {
  EXPECT_EQ(columns_of({R"({"a":"1.5","b":"2","c":"007"})", R"({"schema":null,"payload":{"a":1,"b":"3","c":7}})"}),
            "a numeric, b text, c text");
  EXPECT_EQ(columns_of({R"({"schema":null,"payload":{"payload":1}})"}), "schema text, payload jsonb");
}

// Property: each field gets a column, even if names differ only in case.
TEST(JsonShape, lowercases_names_unless_they_collide) {
  EXPECT_EQ(columns_of({R"({"userId": 1, "ID": 2, "id": 3, "userid ": 4})"}),
            "userid bigint, ID bigint, id bigint, userid  bigint");
}

// Property: records in other formats yield no columns.
TEST(JsonShape, ignores_non_objects) {
  JsonShape shape;
  for (const std::string_view record : {"", "plain text", "[1]", "7", R"({"a": 1)", R"({"a": 1} x)", R"({"a"})", "\xff\xfe"}) {
    EXPECT_FALSE(shape.add(record)) << record;
  }
  EXPECT_TRUE(shape.fields().empty());
  EXPECT_TRUE(shape.add("{}"));
}

}  // namespace
}  // namespace weir::columnar
