#include "weir/registry/encode/encode.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace weir::registry {
namespace {

// The bytes after the prefix for schema 258 in hexadecimal, or "invalid".
std::string encoded_hex(schema::SchemaType type, std::string_view text, std::string_view json, std::string_view message = "") {
  const Result<std::string> bytes = encode_json(*schema::parse_schema(type, text).value(), 258, json, message);
  if (!bytes) return "invalid";
  std::string hex;
  for (const char byte : *bytes) hex += fmt::format("{:02x}", static_cast<uint8_t>(byte));
  EXPECT_EQ(hex.substr(0, 10), "0000000102");
  return hex.substr(10);
}

// Property: values have the binary encoding of the Avro specification, whose examples the first cases are. Fails if a value that
// does not fit is rounded or wrapped.
TEST(EncodeJson, as_avro) {
  const char* const decimal = R"({"type":"bytes","logicalType":"decimal","precision":4,"scale":2})";
  const char* const with_default = R"({"type":"record","name":"r","fields":[{"name":"a","type":"int","default":1}]})";
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {R"("long")", "-64", "7f"},
      {R"("long")", "64", "8001"},
      {R"("string")", R"("foo")", "06666f6f"},
      {R"({"type":"record","name":"test","fields":[{"name":"a","type":"long"},{"name":"b","type":"string"}]})",
       R"({"b":"foo","a":27})", "3606666f6f"},
      {R"({"type":"array","items":"long"})", "[3,27]", "04063600"},
      {R"(["null","string"])", "null", "00"},
      {R"(["null","string"])", R"("a")", "020261"},
      {R"({"type":"enum","name":"e","symbols":["A","B"]})", R"("B")", "02"},
      {R"({"type":"enum","name":"e","symbols":["A","B"]})", R"("C")", "invalid"},
      {R"({"type":"int","logicalType":"date"})", R"("1970-01-03")", "04"},
      {R"("float")", "1", "0000803f"},
      {R"("int")", "2147483648", "invalid"},
      {R"("int")", "1.5", "invalid"},
      {decimal, "1.28", "040080"},
      {decimal, "-0.01", "02ff"},
      {decimal, "0.001", "invalid"},
      {with_default, "{}", "02"},
  };
  for (const auto& [text, json, expected] : cases)
    EXPECT_EQ(encoded_hex(schema::SchemaType::kAvro, text, json), expected) << text << " " << json;
}

// Property: the indexes of the message precede Protobuf's encoding, and the first message is a single zero.
TEST(EncodeJson, as_protobuf) {
  const char* const file = R"(syntax = "proto3"; package p;
    message A { int32 a = 1; string b = 2; sint32 c = 3; repeated int32 d = 4; } message B { message C { bool e = 1; } })";
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {"", R"({"a":150})", "00089601"},
      {"", R"({"a":"150","b":null})", "00089601"},
      {"p.A", R"({"b":"testing"})", "00120774657374696e67"},
      {"", R"({"c":-2})", "001803"},
      {"", R"({"d":[3,270,86942]})", "002206038e029ea705"},
      {"p.B", "{}", "0202"},
      {"p.B.C", R"({"e":true})", "0402000801"},
      {"", R"({"a":2147483648})", "invalid"},
      {"p.D", "{}", "invalid"},
  };
  for (const auto& [message, json, expected] : cases)
    EXPECT_EQ(encoded_hex(schema::SchemaType::kProtobuf, file, json, message), expected) << message << " " << json;
}

// Property: each keyword of JSON Schema accepts the first value and rejects the second.
TEST(EncodeJson, validates_json_schema) {
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {R"({"type":"integer"})", "1", "1.5"},
      {R"({"minimum":3})", "3", "2"},
      {R"({"maxLength":1})", R"("é")", R"("ab")"},
      {R"({"pattern":"b"})", R"("abc")", R"("ac")"},
      {R"({"enum":[1,"a"]})", R"("a")", R"("1")"},
      {R"({"required":["a"]})", R"({"a":null})", "{}"},
      {R"({"properties":{"a":{}},"additionalProperties":false})", R"({"a":1})", R"({"b":1})"},
      {R"({"items":{"type":"string"}})", R"(["a"])", R"(["a",1])"},
      {R"({"oneOf":[{"type":"integer"},{"minimum":2}]})", "1", "2"},
  };
  for (const auto& [text, valid, invalid] : cases) {
    EXPECT_NE(encoded_hex(schema::SchemaType::kJson, text, valid), "invalid") << text;
    EXPECT_EQ(encoded_hex(schema::SchemaType::kJson, text, invalid), "invalid") << text;
  }
}

}  // namespace
}  // namespace weir::registry
