// Any bytes as a Parquet file with the columns of tests/connectors/parquet. Property: no crash; only bytes of the file are
// requested; all columns of a batch have its rows.
#include <cstdint>
#include <string_view>

#include "weir/lake/parquet/parquet_reader.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir;
  using enum columnar::TypeKind;
  constexpr int kBatchesMax = 4;  // a few bytes can encode billions of rows
  const columnar::Type types[] = {{kInteger},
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
  const auto schema = std::make_shared<columnar::Schema>();
  std::vector<int64_t> ids;
  for (const columnar::Type& type : types) {
    schema->fields.push_back({"c", type});
    ids.push_back(std::ssize(ids) + 1);
  }
  const std::string_view file(reinterpret_cast<const char*>(data), size);
  lake::ParquetReader reader(std::ssize(file), {schema, ids}, 1000);
  for (int batches = 0; batches < kBatchesMax;) {
    const Result<lake::ParquetReader::Step> step = reader.next();
    if (step && step->wanted) {
      const Result<void> supplied = reader.supply(std::string(file.substr(step->wanted->offset, step->wanted->bytes)));
      WEIR_ASSERT(supplied.has_value());
      continue;
    }
    if (!step || !step->batch) break;
    for (const columnar::ColumnPtr& column : step->batch->columns) WEIR_ASSERT(column->rows == step->batch->rows);
    ++batches;
  }
  return 0;
}
