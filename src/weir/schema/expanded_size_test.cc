#include "weir/schema/expanded_size.h"

#include <fmt/core.h>

#include "weir/schema/avro/avro_schema.h"
#include "weir/schema/limits.h"
#include "weir/schema/schema_cases_test.h"

namespace weir::schema {
namespace {

// `pattern` for each number from 1 to `count`, which replaces every @.
std::string numbered(std::string_view pattern, size_t count) {
  std::string all;
  for (size_t i = 1; i <= count; ++i) {
    for (const char c : pattern) all += c == '@' ? std::to_string(i) : std::string(1, c);
  }
  return all;
}

const std::string kLongName(200'000, 'A');
const std::string kOptionImport = "import 'google/protobuf/descriptor.proto';";

// Property: a short schema that libprotobuf would expand is rejected first. Fails if one way to repeat a name is not counted.
TEST(ExpandedSize, bounds_protobuf_schemas) {
  const std::string fields = numbered("optional int32 f@ = @;", 5000);
  const std::string option = kOptionImport + "extend google.protobuf.FileOptions { optional O o = 5000; }";
  const std::string values = "option (o) = { v: [" + repeated("1,", 5000) + "1] };";
  SchemaCases{SchemaType::kProtobuf}.rejects({
      {"message " + kLongName + " {" + fields + "}", "expanded size"},
      {"package " + kLongName + "; message M {" + fields + "}", "expanded size"},
      {"message M { oneof " + kLongName + " {" + numbered("int32 f@ = @;", 5000) + "} }", "expanded size"},
      {"message " + kLongName + " { enum E {" + numbered("V@ = @;", 5000) + "} }", "expanded size"},
      {option + "enum E { " + kLongName + " = 1; } message O { repeated E v = 1; }" + values, "expanded size"},
      {"message M {" + repeated("reserved 1 to 5000;", 1000) + fields + "}", "ranges overlap"},
  });
}

// Property: large schemas of ordinary shape are far below the limit. Fails if the estimate counts too much.
TEST(ExpandedSize, accepts_wide_schemas) {
  const SchemaCases proto{SchemaType::kProtobuf, "syntax = 'proto3'; package com.example.shop.orders.v1;"};
  const std::string documented = "string column_name_@ = @ [(confluent.field_meta) = { doc: 'The column @, as it is stored' }];";
  const auto wide = proto.valid("import 'confluent/meta.proto'; message Value {" + numbered(documented, 1600) + "}");
  EXPECT_TRUE(check_new_expanded_size(*wide));
  EXPECT_TRUE(parse_schema(SchemaType::kProtobuf, wide->serialized_text()));
}

// Property: a schema between the two limits is parsed, but cannot be new. Fails if stored schemas get the stricter limit.
TEST(ExpandedSize, is_stricter_for_new_schemas) {
  const auto stored =
      SchemaCases{SchemaType::kProtobuf}.parse("message " + kLongName + " {" + numbered("optional int32 f@ = @;", 170) + "}");
  ASSERT_TRUE(stored) << stored.error().message();
  EXPECT_THAT(check_new_expanded_size(**stored).error().message(), testing::HasSubstr("64 MiB"));
}

// Property: the values of all references count together. Fails if each document is limited only by its bytes.
TEST(ExpandedSize, bounds_json_references) {
  EXPECT_EQ(count_json_values(R"({"a,[":[1,"\",{"],"b":2})"), 5U);
  SchemaCases json{SchemaType::kJson};
  json.references = {{"a", "{\"x\":[" + repeated("0,", kExpandedBytesMax / 128) + "0]}"}};
  json.rejects({{"{}", "expanded size"}});
}

// Property: an alias does not repeat its namespace in memory, and still has it. Fails if aliases are stored as full names.
TEST(ExpandedSize, keeps_avro_aliases_short) {
  const std::string space(1000, 'n');
  const auto schema =
      SchemaCases{SchemaType::kAvro}.valid("{'type':'fixed','size':1,'name':'" + space + ".F','aliases':['a','other.b','.c']}");
  const AvroType& type = schema->avro()->types[0];
  EXPECT_EQ(type.aliases[0], "a");
  for (const std::string& name : {space + ".a", std::string("other.b"), std::string("c")}) EXPECT_TRUE(is_avro_alias(type, name));
  for (const std::string& name : {std::string("a"), space + ".b", space + ".c"}) EXPECT_FALSE(is_avro_alias(type, name));
}

// Property: references into a large object find their targets, and reasons are short. Fails if a path repeats a long name.
TEST(ExpandedSize, resolves_and_reports_many_json_references) {
  const auto with_type = [](const std::string& type) {
    return SchemaCases{SchemaType::kJson}.valid("{'properties':{'" + kLongName + "':{'properties':{" +
                                                numbered("'p@':{'$ref':'#/$defs/d@'},", 2000) + "'q':true}}},'$defs':{" +
                                                numbered("'d@':{'type':'" + type + "'},", 2000) + "'e':true}}");
  };
  const std::vector<std::string> reasons = with_type("string")->incompatibilities(*with_type("number"));
  ASSERT_EQ(reasons.size(), kReasonsMax + 1);
  EXPECT_EQ(reasons.back(), fmt::format("and {} more", 2000 - kReasonsMax));
  EXPECT_LT(reasons.front().size(), 1000U);
}

}  // namespace
}  // namespace weir::schema
