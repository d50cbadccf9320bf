// tests/connectors/parquet/generate.py wrote the files of other programs, and their expected rows.
#include "weir/lake/parquet/parquet_reader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>

#include "weir/base/paths_test.h"
#include "weir/lake/parquet/parquet_file.h"

namespace weir::lake {
namespace {

class ParquetReading : public testing::Test {
 protected:
  using enum columnar::TypeKind;
  using Batches = std::vector<columnar::Batch>;

  static std::string fixture(const std::string& name) {
    std::ifstream file(source_path("tests/connectors/parquet/" + name), std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  static ParquetProjection projection(const std::vector<columnar::Type>& types, int64_t first_id = 1) {
    columnar::Schema schema;
    std::vector<int64_t> ids;
    for (const columnar::Type& type : types) {
      schema.fields.push_back({"c", type});
      ids.push_back(first_id++);
    }
    return {std::make_shared<const columnar::Schema>(std::move(schema)), ids};
  }

  Result<Batches> read(const std::string& file, const ParquetProjection& columns,
                       int64_t read_ahead = ParquetReader::kReadAheadBytes) {
    ParquetReader reader(std::ssize(file), columns, read_ahead);
    for (Batches batches;;) {
      WEIR_TRY(const ParquetReader::Step step, reader.next());
      peak_bytes = std::max(peak_bytes, reader.memory_bytes());
      if (step.wanted)
        WEIR_CHECK(reader.supply(file.substr(step.wanted->offset, step.wanted->bytes)));
      else if (step.batch)
        batches.push_back(*step.batch);
      else
        return batches;
    }
  }

  static std::string written(const Batches& batches) {
    std::vector<FileColumn> columns;
    for (const columnar::Field& field : batches.front().schema->fields)
      columns.push_back({field.name, column_type(field.type), std::ssize(columns) + 1});
    codec::Zstd zstd;
    ParquetWriter writer(columns, zstd);
    for (const columnar::Batch& batch : batches) writer.add(batch).value();
    return writer.finish().value().content;
  }

  static std::string text(const Result<Batches>& batches) {
    if (!batches) return batches.error().message();
    std::string lines;
    for (const columnar::Batch& batch : *batches) {
      for (uint32_t row = 0; row < batch.rows; ++row) {
        for (const columnar::ColumnPtr& column : batch.columns)
          lines += (column->is_null(row) ? "NULL" : columnar::text_of(column->value(row))) + '|';
        lines.back() = '\n';
      }
    }
    return lines;
  }

  std::vector<columnar::Type> types{{kInteger},
                                    {kBoolean},
                                    {kBigint},
                                    {kFloat4},
                                    {kFloat8},
                                    {kNumeric, 9, 2},
                                    {kNumeric, 18, 2},
                                    {kNumeric, 38, 0},
                                    {kDate},
                                    {kTime},
                                    {kTimestamp},
                                    {kTimestamptz},
                                    {kUuid},
                                    {kText},
                                    {kBytea},
                                    columnar::array_of(kBigint),
                                    columnar::array_of(kText),
                                    {kText}};
  size_t peak_bytes = 0;
};

// Property: every writer's file has the same rows, also with promoted types and in small pieces. Fails for any wrong decoder.
TEST_F(ParquetReading, all_writers) {
  std::vector<columnar::Type> promoted = types;
  promoted[0] = {kBigint};
  promoted[3] = {kFloat8};
  promoted[5] = promoted[6] = {kNumeric, 30, 2};
  const std::string expected = fixture("rows.txt");
  for (const std::string name : {"pyarrow_snappy", "pyarrow_pages", "pyarrow_delta", "java_v1", "java_v2"}) {
    const Result<Batches> rows = read(fixture(name + ".parquet"), projection(types));
    ASSERT_EQ(text(rows), expected) << name;
    EXPECT_EQ(text(read(fixture(name + ".parquet"), projection(promoted), 0)), expected) << name;
    EXPECT_EQ(text(read(written(*rows), projection(promoted), 500)), expected) << name;
  }
  EXPECT_EQ(text(read(fixture("millis.parquet"), projection({{kTimestamp}, {kText}}, 11))), "1969-12-02 03:46:43.001|NULL\n");
}

// Property: types without a counterpart in Iceberg return as they were written. Fails if a scale or a sign were lost.
TEST_F(ParquetReading, converted_types) {
  const ParquetProjection columns = projection({{kSmallint}, {kNumeric}, {kInterval}, {kJsonb}});
  columnar::BatchBuilder builder(columns.schema);
  builder.column(0).add<int16_t>(-32768);
  builder.column(1).add(columnar::Numeric::of(-1500, 3));
  builder.column(2).add(columnar::Interval{-14, 3, -1});
  builder.column(3).add_text(R"({"a": 1.50})");
  builder.end_row();
  const Batches rows{builder.finish()};
  EXPECT_EQ(text(read(written(rows), columns)), text(rows));
}

// Property: large values shorten the batches, and the columns stay aligned. Fails if a whole row group were decoded at once.
TEST_F(ParquetReading, bounded_memory) {
  const ParquetProjection columns = projection({{kInteger}, {kText}});
  columnar::BatchBuilder builder(columns.schema);
  Batches rows;
  for (int32_t n = 0; n < 3000; ++n) {
    builder.column(0).add(n);
    builder.column(1).add_text(std::string(n, 'x'));
    builder.end_row();
    if (n % 100 == 99) rows.push_back(builder.finish());
  }
  const Result<Batches> found = read(written(rows), columns, 100);
  ASSERT_TRUE(text(found) == text(rows));
  EXPECT_GE(found->size(), 4U);
  EXPECT_LT(peak_bytes, 2U << 20);
}

// Property: what cannot be read exactly is an error that says why. Fails if it became NULL or another value.
TEST_F(ParquetReading, errors) {
  using testing::HasSubstr;
  const auto error = [&](const std::string& name, columnar::Type type, int64_t id) {
    return text(read(fixture(name + ".parquet"), projection({type}, id)));
  };
  EXPECT_THAT(error("brotli", {kInteger}, 1), HasSubstr("compression is not supported"));
  EXPECT_THAT(error("int96", {kTimestamp}, 11), HasSubstr("as INT96"));
  EXPECT_THAT(error("no_ids", {kBigint}, 1), HasSubstr("without field IDs"));
  EXPECT_THAT(error("pyarrow_pages", {kBigint}, 50), HasSubstr("nested type"));
  EXPECT_THAT(error("java_v1", {kSmallint}, 1), HasSubstr("not valid for type smallint"));
  EXPECT_THAT(error("java_v1", {kInteger}, 3), HasSubstr("as long, which cannot be read as int"));
  EXPECT_THAT(error("java_v1", {kNumeric, 12, 3}, 6), HasSubstr("as decimal(9, 2)"));
  std::string file = fixture("pyarrow_snappy.parquet");
  EXPECT_THAT(text(read(file.substr(0, 500), projection(types))), HasSubstr("not a complete Parquet file"));
  file[60] ^= 1;
  EXPECT_THAT(text(read(file, projection(types))), HasSubstr("wrong checksum"));
}

}  // namespace
}  // namespace weir::lake
