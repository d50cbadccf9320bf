#include "weir/streams/row_record.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/codec/json.h"
#include "weir/columnar/expression/expression.h"
#include "weir/columnar/row.h"
#include "weir/streams/source/source_rows.h"

namespace weir::streams {
namespace {

using columnar::TypeKind;
using columnar::Value;

struct Kind {
  columnar::Type type;
  std::vector<std::string_view> values;
};
const Kind kKinds[] = {
    {{TypeKind::kText}, {"", "Ann", "it's \"quoted\"", "{\"text\":1}", "zażółć\n", "17", "null"}},
    {{TypeKind::kNumeric, 10, 2}, {"0", "-2.5", "2.50", "12345678.91"}},
    {{TypeKind::kBigint}, {"0", "-9223372036854775808", "9223372036854775807", "17"}},
    {{TypeKind::kTimestamptz}, {"2026-03-29 01:30:00+00", "1969-12-31 23:59:59.999999+00", "2026-03-29 03:30:00+02"}},
    {{TypeKind::kDate}, {"2026-03-29", "0999-01-01"}},
    {{TypeKind::kTimestamp}, {"2026-03-29 01:30:00", "2026-03-29 01:30:00.5"}},
    {{TypeKind::kBoolean}, {"true", "false"}},
    {{TypeKind::kSmallint}, {"-1", "7"}},
    {{TypeKind::kInteger}, {"2147483647", "0"}},
    {{TypeKind::kFloat8}, {"0.1", "-1e300", "3"}},
    {{TypeKind::kInterval}, {"1 day 02:00:00", "-1 mons", "1 year 00:00:00.000001"}},
    {{TypeKind::kJsonb}, {"{\"a\": [1, null, \"}\"]}", "[]", "\"text\"", "7.50"}},
};

Value any_value(Prng& random, const Kind& kind) {
  const std::string text(kind.values[random.below(kind.values.size())]);
  return *columnar::constant(**columnar::make_cast(columnar::make_literal({{TypeKind::kText}, text}), kind.type));
}

std::string key_bytes(std::span<const Value> row, std::span<const size_t> key) {
  std::string bytes;
  for (const size_t column : key) columnar::append_key(bytes, row[column]);
  return bytes;
}

// Property: a row survives a round trip through a record, two rows have equal keys exactly if their records do, and a tombstone
// identifies the deleted key. Fails if a value is written in a form that its type cannot parse.
TEST(RowRecord, rows_round_trip) {
  std::vector<columnar::Field> fields;
  for (const Kind& kind : kKinds) fields.push_back({std::string(name_of(kind.type)), kind.type});
  SourceDefinition source{
      .name = "rows", .topic = "rows", .schema = source_schema(std::move(fields)), .declared = std::size(kKinds)};
  std::vector<size_t> all;
  for (size_t i = 0; i < source.schema->fields.size(); ++i) all.push_back(i);

  Prng random(1);
  for (int round = 0; round < 300; ++round) {
    source.key = {random.below(std::size(kKinds) - 3)};
    if (random.chance(50)) source.key.push_back((source.key.front() + 1) % (std::size(kKinds) - 3));
    if (!std::ranges::all_of(source.key, [](size_t column) { return can_be_key(kKinds[column].type); })) continue;
    SourceRows rows(source, all);
    std::vector<EventTime> times;
    rows.begin(PartitionIndex(0), 0);
    std::vector<std::vector<Value>> written;
    std::vector<std::string> keys;
    for (int i = 0; i < 20; ++i) {
      std::vector<Value>& row = written.emplace_back();
      for (size_t column = 0; column < std::size(kKinds); ++column) {
        const bool is_key = std::ranges::find(source.key, column) != source.key.end();
        row.push_back(!is_key && random.chance(20) ? Value{kKinds[column].type, {}} : any_value(random, kKinds[column]));
      }
      keys.push_back(record_key(*source.schema, row, source.key));
      const std::string value = record_value(*source.schema, row);
      const bool is_gone = i % 5 == 4;
      const record::Record record{.offset = Offset(i),
                                  .timestamp = 0,
                                  .key = as_bytes(keys.back()),
                                  .value = is_gone ? std::nullopt : std::optional(as_bytes(value)),
                                  .headers = {}};
      rows.add(std::span(&record, 1));
    }
    const Batch batch = rows.take(times).rows;
    ASSERT_EQ(rows.counts().bad_records, 0U) << rows.counts().last_bad_record;
    ASSERT_EQ(batch.rows, written.size()) << rows.counts().last_bad_record;
    for (uint32_t i = 0; i < batch.rows; ++i) {
      const bool is_gone = i % 5 == 4;
      EXPECT_EQ(batch.weight(i), is_gone ? -1 : 1);
      for (size_t column = 0; column < std::size(kKinds); ++column) {
        const bool is_key = std::ranges::find(source.key, column) != source.key.end();
        if (is_gone && !is_key) continue;
        EXPECT_EQ(text_of(batch.columns[column]->value(i)), text_of(written[i][column])) << keys[i];
      }
      for (uint32_t other = 0; other < i; ++other)
        EXPECT_EQ(keys[i] == keys[other], key_bytes(written[i], source.key) == key_bytes(written[other], source.key)) << keys[i];
    }
  }
}

// Property: a batch is written exactly like its values. Fails if a fast path escapes or prints a value differently.
TEST(RowRecord, batches_are_written_like_values) {
  Prng random(1);
  columnar::Schema schema;
  std::vector<size_t> all;
  for (const Kind& kind : kKinds) {
    all.push_back(all.size());
    schema.fields.push_back({"a \"" + std::string(name_of(kind.type)), kind.type});
  }
  const RecordJson writer(schema, all);
  for (int round = 0; round < 100; ++round) {
    columnar::BatchBuilder builder(std::make_shared<const columnar::Schema>(schema));
    std::vector<Value> row;
    for (const size_t column : all) {
      row.push_back(random.chance(20) ? Value{kKinds[column].type, {}} : any_value(random, kKinds[column]));
      builder.column(column).add_value(row.back());
    }
    builder.end_row(1);
    std::string json;
    writer.append(json, builder.finish(), 0);
    ASSERT_EQ(json, record_value(schema, row));
  }
}

// Property: a NULL key is read back as NULL, whatever its type. Fails when a string column gets the key's JSON as its value.
TEST(RowRecord, a_null_key_round_trips) {
  for (const Kind& kind : kKinds) {
    const columnar::Schema schema{{{"k", kind.type}}};
    const Value row[] = {{kind.type, {}}};
    const size_t key[] = {0};
    EXPECT_EQ(record_fields(schema, key, record_key(schema, row, key), std::nullopt), R"({"k":null})") << name_of(kind.type);
  }
}

// Property: a string that equals the key of NULL, or of such a string, has its own key and is read back. Fails if a sink merges
// them.
TEST(RowRecord, a_string_differs_from_the_null_key) {
  const columnar::Schema schema{{{"k", {TypeKind::kText}}}};
  const size_t key[] = {0};
  std::string text = R"({"k":null})";
  for (int depth = 0; depth < 3; ++depth) {
    const Value row[] = {{{TypeKind::kText}, text}};
    const std::string written = record_key(schema, row, key);
    EXPECT_NE(written, text);
    EXPECT_EQ(record_fields(schema, key, written, std::nullopt), record_value(schema, row));
    text = written;
  }
}

// Property: a string that is the key of some other table is written and read unchanged. Fails if a sink that passes Debezium's
// keys through changes their bytes, so that its tombstones miss its earlier records.
TEST(RowRecord, keys_of_other_columns_are_unchanged) {
  const columnar::Schema schema{.fields = {{"name", {TypeKind::kText}}}};
  const size_t key[] = {0};
  for (const std::string text : {R"({"id":7})", R"({"schema":null,"payload":{"id":7}})"}) {
    const Value row[] = {{{TypeKind::kText}, text}};
    EXPECT_EQ(record_key(schema, row, key), text);
    EXPECT_EQ(record_fields(schema, key, text, std::nullopt), "{\"name\":" + codec::json_string(text) + "}");
  }
}

// Property: a key that does not match the key columns is rejected with the expected type, and cannot inject a column.
TEST(RowRecord, invalid_keys_are_rejected) {
  const columnar::Schema schema{{{"id", {TypeKind::kBigint}}, {"word", {TypeKind::kText}}}};
  const std::vector<size_t> id{0};
  const std::vector<size_t> both{0, 1};
  const std::string_view value = R"({"word":"x"})";
  EXPECT_EQ(*record_fields(schema, id, "7", value), R"({"word":"x","id":7})");
  EXPECT_EQ(record_fields(schema, id, "seven", value).error().message(), "the key is seven, not bigint");
  EXPECT_EQ(record_fields(schema, id, "7,\"word\":\"y\"", value).error().message(), "the key is 7,\"word\":\"y\", not bigint");
  EXPECT_EQ(record_fields(schema, id, "", value).error().message(), "the key is empty, not bigint");
  EXPECT_EQ(record_fields(schema, both, "7", value).error().message(),
            "the key is 7, not a JSON object with the columns of the PRIMARY KEY");
}

}  // namespace
}  // namespace weir::streams
