#include "weir/streams/decode/schema_columns.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace weir::streams {
namespace {

// As in a column list: "id bigint, name text".
std::string derived_column_list(schema::SchemaType type, std::string_view text, bool unwraps_events = false) {
  const SchemaColumns derived =
      columns_of_schema(*schema::parse_schema(type, text).value(), "", "_value", unwraps_events, nullptr).value();
  std::string list;
  for (const SchemaColumn& one : derived.columns)
    list += fmt::format("{}{} {}", list.empty() ? "" : ", ", one.field.column, columnar::name_of(one.type));
  return list;
}

// Property of these three: a field has the type in the table of docs/data-formats.md. Stored statements derive their columns at
// every start, so any difference changes an existing source.
TEST(SchemaColumns, of_avro_types) {
  const std::pair<const char*, const char*> cases[] = {
      {R"("boolean")", "boolean"},
      {R"("int")", "integer"},
      {R"(["null","long"])", "bigint"},
      {R"("float")", "real"},
      {R"("double")", "double precision"},
      {R"({"type":"bytes","logicalType":"decimal","precision":10,"scale":2})", "numeric(10,2)"},
      {R"({"type":"enum","name":"e","symbols":["A"]})", "text"},
      {R"({"type":"fixed","name":"f","size":4})", "bytea"},
      {R"({"type":"string","logicalType":"uuid"})", "uuid"},
      {R"({"type":"int","logicalType":"date"})", "date"},
      {R"({"type":"int","logicalType":"time-millis"})", "time without time zone"},
      {R"({"type":"long","logicalType":"local-timestamp-micros"})", "timestamp without time zone"},
      {R"({"type":"long","logicalType":"timestamp-nanos"})", "timestamp with time zone"},
      {R"({"type":"fixed","name":"f","size":12,"logicalType":"duration"})", "interval"},
      {R"({"type":"array","items":["null","string"]})", "text[]"},
      {R"({"type":"array","items":{"type":"array","items":"int"}})", "jsonb"},
      {R"({"type":"map","values":"int"})", "jsonb"},
      {R"(["int","string"])", "jsonb"},
  };
  for (const auto& [type, expected] : cases)
    EXPECT_EQ(derived_column_list(schema::SchemaType::kAvro, type), fmt::format("_value {}", expected));
}

TEST(SchemaColumns, of_protobuf_types) {
  const std::pair<const char*, const char*> cases[] = {
      {"sfixed32", "integer"},
      {"uint32", "bigint"},
      {"sint64", "bigint"},
      {"uint64", "numeric(20,0)"},
      {"bytes", "bytea"},
      {"E", "text"},
      {"repeated bool", "boolean[]"},
      {"M", "jsonb"},
      {"map<string, int32>", "jsonb"},
      {"google.protobuf.Timestamp", "timestamp with time zone"},
      {"google.protobuf.Int64Value", "bigint"},
  };
  for (const auto& [type, expected] : cases) {
    const std::string file = fmt::format(R"(syntax = "proto3"; import "google/protobuf/timestamp.proto";
      import "google/protobuf/wrappers.proto"; message M {{ {} a = 1; }} enum E {{ A = 0; }})",
                                         type);
    EXPECT_EQ(derived_column_list(schema::SchemaType::kProtobuf, file), fmt::format("a {}", expected)) << type;
  }
}

TEST(SchemaColumns, of_json_schema_types) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"type":"integer"})", "bigint"},
      {R"({"type":["null","number"]})", "double precision"},
      {R"({"type":"string","format":"date-time"})", "timestamp with time zone"},
      {R"({"type":"string","format":"email"})", "text"},
      {R"({"type":"array","items":{"type":"string","format":"uuid"}})", "uuid[]"},
      {R"({"oneOf":[{"type":"string"},{"type":"integer"}]})", "jsonb"},
  };
  for (const auto& [type, expected] : cases) {
    const std::string text = fmt::format(R"({{"type":"object","properties":{{"a":{}}}}})", type);
    EXPECT_EQ(derived_column_list(schema::SchemaType::kJson, text), fmt::format("a {}", expected)) << type;
  }
}

// Property: names are folded to lowercase unless two would be equal, and a change event gives the columns of its row on request.
TEST(SchemaColumns, of_records) {
  const char* const event = R"({"type":"record","name":"Envelope","fields":[
    {"name":"before","type":["null",{"type":"record","name":"Value","fields":[
      {"name":"userId","type":"int"}, {"name":"AT","type":"long"}, {"name":"at","type":"string"}]}]},
    {"name":"after","type":["null","Value"]}, {"name":"op","type":"string"}]})";
  EXPECT_EQ(derived_column_list(schema::SchemaType::kAvro, event, true), "userid integer, AT bigint, at text");
  EXPECT_EQ(derived_column_list(schema::SchemaType::kAvro, event), "before jsonb, after jsonb, op text");
}

}  // namespace
}  // namespace weir::streams
