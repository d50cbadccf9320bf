#include "weir/columnar/json/json_reader.h"

#include <gtest/gtest.h>

namespace weir::columnar {
namespace {

SchemaPtr schema_of(std::vector<Field> fields) { return std::make_shared<const Schema>(Schema{std::move(fields)}); }

SchemaPtr shop_events() {
  return schema_of({{"event", {TypeKind::kText}},
                    {"user_id", {TypeKind::kBigint}},
                    {"product_id", {TypeKind::kBigint}},
                    {"product", {TypeKind::kText}},
                    {"price", {TypeKind::kNumeric, 10, 2}},
                    {"quantity", {TypeKind::kInteger}},
                    {"at", {TypeKind::kTimestamptz}}});
}

std::string row_text(const Batch& batch, uint32_t row) {
  std::string text;
  for (const ColumnPtr& column : batch.columns) text += (column->is_null(row) ? "NULL" : text_of(column->value(row))) + "|";
  return text;
}

// The row that a record becomes, or the error message. A rejected record must leave the columns unchanged.
std::string read_one(JsonReader& reader, SchemaPtr schema, std::string_view record) {
  BatchBuilder builder(std::move(schema));
  if (const auto read = reader.read(record, builder); !read) {
    EXPECT_EQ(read.error().code(), ErrorCode::kInvalidArgument);
    EXPECT_EQ(builder.finish().rows, 0u);
    return read.error().message();
  }
  builder.end_row();
  return row_text(builder.finish(), 0);
}
std::string read_one(Type type, std::string_view value, EpochUnit unit = EpochUnit::kNone) {
  const SchemaPtr schema = schema_of({{"x", type}});
  JsonReader reader(schema, 1, unit);
  return read_one(reader, schema, "{\"x\":" + std::string(value) + "}");
}

// Property: fields reach their columns in any order, and a missing field is NULL. Fails if the reader assumes the order of the
// previous record.
TEST(JsonReader, reads_shop_events) {
  const SchemaPtr schema = shop_events();
  JsonReader reader(schema, schema->fields.size());
  const std::string expected = "view|412|31|Heron rain jacket|129.90|1|2026-12-18 06:08:59.123+00|";
  EXPECT_EQ(read_one(reader, schema,
                     R"({"event":"view","user_id":412,"product_id":31,"product":"Heron rain jacket","price":129.90,)"
                     R"("quantity":1,"at":"2026-12-18T06:08:59.123Z"})"),
            expected);
  EXPECT_EQ(
      read_one(reader, schema,
               "\xEF\xBB\xBF \r\n{ \"at\" : \"2026-12-18T06:08:59.123Z\" , \"user_id\" : 412 , \"seen\" : [1, {\"at\": 2}],\n"
               " \"quantity\":1 , \"product_id\":31, \"price\":129.9 , \"product\" : \"Heron rain jacket\" , \"event\":\"view\" "
               "} \r\n"),
      expected);
  EXPECT_EQ(read_one(reader, schema, R"({"event":"click","price":null})"), "click|NULL|NULL|NULL|NULL|NULL|NULL|");
  EXPECT_EQ(read_one(reader, schema, "{}"), "NULL|NULL|NULL|NULL|NULL|NULL|NULL|");
}

// Property: the last duplicate field wins; names match case-insensitively, but an exact match takes precedence; escapes in names
// are decoded. Fails if a column gets two values for one row.
TEST(JsonReader, matches_field_names) {
  const SchemaPtr schema = schema_of({{"userid", {TypeKind::kBigint}}, {"name", {TypeKind::kText}}});
  JsonReader reader(schema, 2);
  EXPECT_EQ(read_one(reader, schema, R"({"userid":1,"name":"a","userid":2,"name":"b"})"), "2|b|");
  EXPECT_EQ(read_one(reader, schema, R"({"userId":1})"), "1|NULL|");
  EXPECT_EQ(read_one(reader, schema, R"({"userid":1,"userId":2})"), "1|NULL|");
  EXPECT_EQ(read_one(reader, schema, R"({"userId":2,"userid":1})"), "1|NULL|");
  EXPECT_EQ(read_one(reader, schema, R"({"n\u0061me":"x","na\"me":"y","userid\\":3,"useri":4,"userid2":5})"), "NULL|x|");
}

// Property: each type accepts the values that fit and rejects the rest. Fails if 2.5 is read as an integer, a number is truncated
// to 16 bits, or the unit of a time is guessed.
TEST(JsonReader, types) {
  const std::pair<Type, std::vector<std::pair<const char*, const char*>>> rows[] = {
      {{TypeKind::kBoolean}, {{"true", "t"}, {"false", "f"}, {"1", ""}, {"\"true\"", "t"}, {"truer", ""}}},
      {{TypeKind::kSmallint}, {{"-32768", "-32768"}, {"32768", ""}, {"40000", ""}}},
      {{TypeKind::kInteger},
       {{"0", "0"},
        {"-0", "0"},
        {"2147483647", "2147483647"},
        {"2147483648", ""},
        {"2.0", "2"},
        {"2.5", ""},
        {"2147483648.0", ""},
        {"1e3", "1000"},
        {"01", ""},
        {"-", ""},
        {"\"12\"", "12"},
        {"\" +007\"", "7"},
        {"\"1,234\"", ""},
        {"[]", ""}}},
      {{TypeKind::kBigint},
       {{"-9223372036854775808", "-9223372036854775808"}, {"9223372036854775808", ""}, {"+1", ""}, {"1_0", ""}}},
      {{TypeKind::kNumeric},
       {{"129.90", "129.90"},
        {"-1e2", "-100"},
        {"12345678901234567890.123456789", "12345678901234567890.123456789"},
        {"\"19.90\"", "19.90"},
        {".5", ""},
        {"5.", ""},
        {"007", ""}}},
      {{TypeKind::kNumeric, 5, 2}, {{"129.9", "129.90"}, {"0.30000000000000004", "0.30"}, {"999.995", ""}, {"1000", ""}}},
      {{TypeKind::kFloat8},
       {{"0.1", "0.1"}, {"1E400", ""}, {"\"NaN\"", "NaN"}, {"\"-Infinity\"", "-Infinity"}, {"\"1\"", "1"}, {"\"1x\"", ""}}},
      {{TypeKind::kText},
       {{"\"\"", ""},
        {"\"a\\n\\u00e9\\ud83d\\ude00\\\\\"", "a\n\u00e9\U0001F600\\"},
        {"12.0", "12.0"},
        {"{\"a\": 1}", "{\"a\": 1}"},
        {"true", "true"}}},
      {{TypeKind::kDate},
       {{"\"2026-03-29\"", "2026-03-29"},
        {"\"2026-02-29\"", ""},
        {"20541", ""},
        {"\"04.03.2026\"", ""},
        {"\"Wed, 4/3/2026\"", ""},
        {"\"04/04/05\"", ""},
        {"\"4/4/2026\"", "2026-04-04"},
        {"\"3/29/2026\"", "2026-03-29"},
        {"\"4 Mar 2026\"", "2026-03-04"},
        {"\"Mar 4, 2026\"", "2026-03-04"}}},
      {{TypeKind::kTimestamptz},
       {{"\"2026-03-29T01:30:00+02:00\"", "2026-03-28 23:30:00+00"},
        {"1765985339", ""},
        {"\"soon\"", ""},
        {"\"1/2/2026 10:00\"", ""}}},
      {{TypeKind::kInterval}, {{"\"P1DT2H\"", "1 day 02:00:00"}, {"20", ""}}},
      {{TypeKind::kJsonb},
       {{"{\"bb\": 1e2, \"a\": [1.50, null], \"bb\": \"\\u0041\"}", "{\"a\": [1.50, null], \"bb\": \"A\"}"},
        {"\"x\"", "\"x\""},
        {"7", "7"},
        {"nul", ""},
        {"[1,]", ""}}},
  };
  for (const auto& [type, values] : rows) {
    for (const auto& [value, expected] : values) {
      const std::string got = read_one(type, value);
      if (*expected != '\0' || std::string_view(value) == "\"\"")
        EXPECT_EQ(got, std::string(expected) + "|") << name_of(type);
      else
        EXPECT_NE(got.find("x: "), std::string::npos) << name_of(type) << " takes " << value << ": " << got;
    }
  }
}

// Property: with a declared unit, numbers are read as timestamps, including fractions. Strings are still accepted.
TEST(JsonReader, epoch_units) {
  const Type type{TypeKind::kTimestamptz};
  EXPECT_EQ(read_one(type, "1765985339", EpochUnit::kSeconds), "2025-12-17 15:28:59+00|");
  EXPECT_EQ(read_one(type, "1765985339.5", EpochUnit::kSeconds), "2025-12-17 15:28:59.5+00|");
  EXPECT_EQ(read_one(type, "\"1765985339\"", EpochUnit::kSeconds), "2025-12-17 15:28:59+00|");
  EXPECT_EQ(read_one(type, "-1", EpochUnit::kMilliseconds), "1969-12-31 23:59:59.999+00|");
  EXPECT_EQ(read_one(type, "1765985339000001", EpochUnit::kMicroseconds), "2025-12-17 15:28:59.000001+00|");
  EXPECT_EQ(read_one(type, "\"2026-03-29\"", EpochUnit::kSeconds), "2026-03-29 00:00:00+00|");
  EXPECT_EQ(read_one(type, "1765985339000000", EpochUnit::kSeconds),
            "field x: cannot parse 1765985339000000 as timestamp with time zone");
}

// Property: the error identifies the problem, and a rejected record adds nothing to the columns, wherever the problem is.
TEST(JsonReader, rejects_malformed_records_with_a_reason) {
  const SchemaPtr schema = shop_events();
  JsonReader reader(schema, schema->fields.size());
  EXPECT_EQ(read_one(reader, schema, R"({"event":"view","quantity":"two"})"), "field quantity: cannot parse \"two\" as integer");
  EXPECT_EQ(read_one(reader, schema, R"({"at":1765985339})"),
            "field at: cannot parse 1765985339 as timestamp with time zone; to read numbers as timestamps, set time_unit on the "
            "source");
  const std::string long_value = read_one(reader, schema, "{\"price\":\"" + std::string(1000, 'x') + "\"}");
  EXPECT_LT(long_value.size(), 120u) << long_value;
  for (const char* record : {"",
                             " ",
                             "null",
                             "[]",
                             "12",
                             "\"a\"",
                             "{",
                             "{\"event\":\"view\"",
                             "{\"event\":\"view\"}}",
                             "{\"event\":\"view\"} {}",
                             "{\"event\":\"view\",}",
                             "{\"event\" \"view\"}",
                             "{\"event\":\"view\" \"user_id\":1}",
                             "{\"event\":\"\xFF\"}",
                             "{\"event\":\"\\ud83d\"}",
                             "{\"event\":\"a\nb\"}",
                             "{\"event\":\"\\x\"}",
                             "{event:1}",
                             "{\"event\":}",
                             "{\"event\":\"view\"",
                             "{\"event\":\"vie",
                             "{\"user_id\":12\"a\"}",
                             "{\"user_id\":1 2}"}) {
    EXPECT_NE(read_one(reader, schema, record).find(' '), std::string::npos) << record;
    EXPECT_EQ(read_one(reader, schema, record).find('|'), std::string::npos) << record;
  }
  EXPECT_EQ(read_one(reader, schema, R"({"event":"view"})").substr(0, 10), "view|NULL|");
}

// Property: only a complete envelope is removed, and only if no column reads it. Fails if an ordinary record is unwrapped.
TEST(JsonReader, removes_envelopes_and_prefixes) {
  const SchemaPtr schema = schema_of({{"a", {TypeKind::kBigint}}});
  JsonReader reader(schema, 1);
  const std::string prefix("\0\0\0\0\7", 5);
  const std::string envelope = R"({"schema":{"type":"struct","name":"}"},"payload":{"a":1}})";
  for (const std::string& record : {envelope, prefix + envelope, prefix + R"({"a":1})"})
    EXPECT_EQ(read_one(reader, schema, record), "1|");
  EXPECT_EQ(read_one(reader, schema, R"( { "payload" : {"a":1} , "schema" : null } )"), "1|");
  EXPECT_EQ(read_one(reader, schema, R"({"schema":null,"payload":{"a":1},"a":2})"), "2|");
  EXPECT_EQ(read_one(reader, schema, R"({"schema":"v1","payload":{"a":1}})"), "NULL|");
  for (size_t size = 0; size < envelope.size(); ++size)
    EXPECT_TRUE(read_one(reader, schema, envelope.substr(0, size)).starts_with("record is not"));
  EXPECT_TRUE(read_one(reader, schema, prefix + "\6hat").contains("Avro"));
  const SchemaPtr raw = schema_of({{"payload", {TypeKind::kText}}});
  JsonReader raw_reader(raw, 1);
  EXPECT_EQ(read_one(raw_reader, raw, envelope), R"({"a":1}|)");
}

// Property: unrequested columns are NULL whatever their fields contain, and columns beyond the reader's are left to the caller.
TEST(JsonReader, reads_only_requested_columns) {
  const SchemaPtr schema = schema_of(
      {{"a", {TypeKind::kBigint}}, {"b", {TypeKind::kBigint}}, {"c", {TypeKind::kBigint}}, {"_offset", {TypeKind::kBigint}}});
  JsonReader reader(schema, 3, EpochUnit::kNone, std::vector<size_t>{2, 0, 2, 3});
  BatchBuilder builder(schema);
  ASSERT_TRUE(reader.read(R"({"a":1,"b":"not a number","c":3,"_offset":4})", builder).has_value());
  builder.column(3).add(int64_t{77});
  builder.end_row();
  EXPECT_EQ(row_text(builder.finish(), 0), "1|NULL|3|77|");
}

// Property: a JSON array is read element by element, by the rules of the element type, and any other value is rejected. Fails if
// the JSON text is mistaken for the stored form of the array.
TEST(JsonReader, reads_arrays) {
  EXPECT_EQ(read_one(array_of(TypeKind::kText), R"(["red", "new, \"boxed\"", null, 5, {"a":1}])"),
            R"({red,"new, \"boxed\"",NULL,5,"{\"a\": 1}"}|)");
  EXPECT_EQ(read_one(array_of(TypeKind::kInteger), "[ 1, null,-3 ]"), "{1,NULL,-3}|");
  EXPECT_EQ(read_one(array_of(TypeKind::kInteger), "[]"), "{}|");
  EXPECT_EQ(read_one(array_of(TypeKind::kJsonb), R"(["a", [1]])"), R"({"\"a\"",[1]}|)");
  EXPECT_EQ(read_one(array_of(TypeKind::kTimestamptz), "[0]", EpochUnit::kSeconds), R"({"1970-01-01 00:00:00+00"}|)");
  for (const std::string_view wrong : {"[1, \"two\"]", "[[1]]", "[3000000000]", "[1,]", "{\"a\":1}", "\"{1}\"", "1"}) {
    EXPECT_TRUE(read_one(array_of(TypeKind::kInteger), wrong).starts_with("field x: ")) << wrong;
  }
}

// Property: null is NULL, unless the record lists the jsonb column as a JSON null. The list changes no other value.
TEST(JsonReader, distinguishes_json_null_from_sql_null) {
  const SchemaPtr schema = schema_of({{"a", {TypeKind::kJsonb}}, {"b", {TypeKind::kJsonb}}, {"t", {TypeKind::kText}}});
  JsonReader reader(schema, schema->fields.size());
  EXPECT_EQ(read_one(reader, schema, R"({"a":null,"b":null,"t":null,"_json_nulls":["b","t","z",1]})"), "NULL|null|NULL|");
  EXPECT_EQ(read_one(reader, schema, R"({"_json_nulls":["a","b"] ,"a":5})"), "5|NULL|NULL|");
  EXPECT_EQ(read_one(reader, schema, R"({"a":null,"_json_nulls":"a"})"), "NULL|NULL|NULL|");
}

// Property: on request, a field that does not fit is reported and NULL while the others are read, and a field maps to the same
// column whichever columns are requested. Fails if one bad field rejects the record, or if "userId" matches userid only
// sometimes.
TEST(JsonReader, columns_do_not_depend_on_each_other) {
  const SchemaPtr schema =
      schema_of({{"a", {TypeKind::kBigint}}, {"userid", {TypeKind::kBigint}}, {"userId", {TypeKind::kBigint}}});
  JsonReader reader(schema, 3, EpochUnit::kNone, std::vector<size_t>{0, 1});
  BatchBuilder builder(schema);
  std::vector<FieldError> unreadable;
  for (const std::string_view record : {R"({"a":1,"userId":7})", R"({"a":"many","userid":2})"}) {
    ASSERT_TRUE(reader.read(record, builder, &unreadable).has_value());
    builder.end_row();
  }
  const Batch batch = builder.finish();
  EXPECT_EQ(row_text(batch, 0), "1|NULL|NULL|");
  EXPECT_EQ(row_text(batch, 1), "NULL|2|NULL|");
  ASSERT_EQ(unreadable.size(), 1U);
  EXPECT_EQ(unreadable[0].column, 0U);
}

}  // namespace
}  // namespace weir::columnar
