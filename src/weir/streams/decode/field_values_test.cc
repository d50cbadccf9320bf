#include "weir/streams/decode/field_values.h"

#include <gtest/gtest.h>

#include "weir/columnar/value.h"

namespace weir::streams {
namespace {

// The value in PostgreSQL's text format, or "invalid".
std::string converted_json_field(const columnar::Type& type, std::string_view json, FieldEncoding encoding,
                                 columnar::EpochUnit unit = columnar::EpochUnit::kNone) {
  columnar::ColumnBuilder builder(type);
  const bool fits = add_json_field(builder, json, encoding, unit);
  const columnar::ColumnPtr values = builder.finish();
  EXPECT_EQ(values->rows, fits ? 1u : 0u) << json;
  return fits ? columnar::text_of(values->value(0)) : "invalid";
}

// Property: the logical types of Debezium and Kafka Connect have the units of their manuals. Fails if a time before 1970 is
// rounded up, or a value that is out of range wraps.
TEST(FieldValues, follow_the_logical_type) {
  using enum columnar::TypeKind;
  const std::tuple<const char*, columnar::TypeKind, const char*, const char*> cases[] = {
      {"io.debezium.time.Date", kDate, "-1", "1969-12-31"},
      {"io.debezium.time.Date", kDate, "4294967296", "invalid"},
      {"io.debezium.time.Date", kText, "31", "1970-02-01"},
      {"io.debezium.time.Date", kBigint, "31", "31"},
      {"io.debezium.time.Time", kTime, "3600500", "01:00:00.5"},
      {"io.debezium.time.MicroTime", kTime, "86400000000", "24:00:00"},
      {"io.debezium.time.MicroTime", kTime, "86400000001", "invalid"},
      {"io.debezium.time.NanoTime", kTime, "1999", "00:00:00.000001"},
      {"io.debezium.time.MicroTimestamp", kTimestamp, "1529507596945104", "2018-06-20 15:13:16.945104"},
      {"io.debezium.time.NanoTimestamp", kTimestamp, "-1", "1969-12-31 23:59:59.999999"},
      {"io.debezium.time.Timestamp", kTimestamp, "9223372036854775807", "invalid"},
      {"org.apache.kafka.connect.data.Timestamp", kTimestamptz, "1000", "1970-01-01 00:00:01+00"},
      {"io.debezium.time.MicroDuration", kInterval, "90000000", "00:01:30"},
      {"io.debezium.data.VariableScaleDecimal", kNumeric, R"({"scale":2,"value":"MDk="})", "123.45"},
      {"org.apache.kafka.connect.data.Decimal", kNumeric, R"("/w==")", "-1"},
  };
  for (const auto& [name, kind, json, expected] : cases)
    EXPECT_EQ(converted_json_field({kind}, json, connect_encoding(name)), expected) << name << " " << json;
}

// Property: without a schema, a value of Debezium is decoded only if the column's type leaves no doubt (docs/data-formats.md).
TEST(FieldValues, infer_the_encoding_from_the_column) {
  using enum columnar::TypeKind;
  const FieldEncoding undeclared{FieldEncoding::Kind::kUndeclared};
  const std::tuple<columnar::Type, const char*, const char*> cases[] = {
      {{kDate}, "365", "1971-01-01"},
      {{kTimestamp}, "1529507596945104", "2018-06-20 15:13:16.945104"},
      {{kTimestamp}, "1529507596945", "invalid"},
      {{kTime}, "3600000000", "01:00:00"},
      {{kTime}, "3600000", "invalid"},
      {{kInterval}, "1500000", "00:00:01.5"},
      {{kNumeric, 10, 2}, R"("MDk=")", "123.45"},
      {{kNumeric, 10, 2}, R"("1.50")", "1.50"},
      {{kNumeric, 10, 0}, R"("1234")", "1234"},
      {{kNumeric, 4, 2}, R"("MDk=")", "invalid"},
      {{kJsonb}, R"("[1]")", "[1]"},
      {{kInteger}, "2147483648", "invalid"},
      {columnar::array_of(kDate), "[0,null]", "{1970-01-01,NULL}"},
  };
  for (const auto& [type, json, expected] : cases)
    EXPECT_EQ(converted_json_field(type, json, undeclared), expected) << columnar::name_of(type) << " " << json;
  EXPECT_EQ(converted_json_field({kTimestamp}, "1529507596945", undeclared, columnar::EpochUnit::kMilliseconds),
            "2018-06-20 15:13:16.945");
}

// Property: a value counts as rounded only if the column would lose one of its digits. Fails for trailing zeros, or for the ways
// in which writers print a float.
TEST(FieldValues, detect_rounding) {
  using enum columnar::TypeKind;
  const std::tuple<columnar::Type, const char*, bool> cases[] = {
      {{kNumeric, 10, 2}, "1.2300", false}, {{kNumeric, 10, 2}, "1.234", true},
      {{kNumeric, 10, 2}, "1e-3", true},    {{kNumeric}, "1.234", false},
      {{kFloat4}, "0.100000001", false},    {{kFloat4}, "0.10000000149011612", false},
      {{kFloat4}, "16777217", true},        {columnar::array_of(kFloat4), "[1,0.123456789012]", true},
  };
  for (const auto& [type, json, expected] : cases) EXPECT_EQ(would_round_json_field(type, json, {}), expected) << json;
}

// Property: an invalid byte is found at every position, also after the last whole word of the fast path.
TEST(FieldValues, check_utf8_at_every_position) {
  for (size_t at = 0; at <= 18; ++at) {
    EXPECT_TRUE(is_utf8_field(std::string(18, 'a').insert(at, "é"))) << at;
    EXPECT_FALSE(is_utf8_field(std::string(18, 'a').insert(at, "\xC3"))) << at;
  }
}

}  // namespace
}  // namespace weir::streams
