// Decodes arbitrary records in each source format. The first byte selects the format, and the second the length of the key.
// Property: no crash; whether a record becomes a row or is reported is independent of the columns that are read.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/assert.h"
#include "weir/schema/schema.h"
#include "weir/streams/record_format.h"
#include "weir/streams/source/source_rows.h"

namespace weir::streams {
namespace {

constexpr std::string_view kFuzzedRow = R"({"type":"record","name":"Row","fields":[
  {"name":"id","type":"long"}, {"name":"note","type":["null","string"]},
  {"name":"price","type":{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}},
  {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}}, {"name":"tags","type":{"type":"array","items":["null","int"]}},
  {"name":"doc","type":["null","Row",{"type":"map","values":"null"}]}, {"name":"raw","type":"bytes"}]})";

constexpr std::string_view kFuzzedMessage = R"(syntax = "proto3"; import "google/protobuf/timestamp.proto";
  import "confluent/type/decimal.proto"; message Row { int64 id = 1; optional string note = 2; confluent.type.Decimal price = 3;
  google.protobuf.Timestamp at = 4; repeated sint32 tags = 5; map<string, Row> doc = 6; bytes raw = 7; })";

SourceDefinition fuzzed_source(uint8_t choice) {
  using columnar::TypeKind;
  constexpr FormatKind kKinds[] = {FormatKind::kAvro, FormatKind::kAvro, FormatKind::kDebezium, FormatKind::kCsv,
                                   FormatKind::kProtobuf};
  const std::string event = R"({"type":"record","name":"Envelope","fields":[{"name":"before","type":["null",)" +
                            std::string(kFuzzedRow) +
                            R"(]},{"name":"after","type":["null","Row"]},{"name":"op","type":"string"}]})";
  RecordFormat format{.value = {.kind = kKinds[choice]}};
  if (choice < 2) format.value.schema = schema::parse_schema(schema::SchemaType::kAvro, choice == 0 ? kFuzzedRow : event).value();
  if (format.value.kind == FormatKind::kProtobuf)
    format.value.schema = schema::parse_schema(schema::SchemaType::kProtobuf, kFuzzedMessage).value();
  const std::vector<columnar::Field> fields{{"id", {TypeKind::kBigint}},
                                            {"note", {TypeKind::kText}},
                                            {"price", {TypeKind::kNumeric, 10, 2}},
                                            {"at", {TypeKind::kTimestamptz}},
                                            {"tags", columnar::array_of(TypeKind::kInteger)},
                                            {"doc", {TypeKind::kJsonb}},
                                            {"raw", {TypeKind::kBytea}}};
  return {.name = "s",
          .topic = "t",
          .schema = source_schema(fields),
          .declared = fields.size(),
          .time_column = std::nullopt,
          .key = {0},
          .format = std::make_shared<const RecordFormat>(format)};
}

SourceBatch fuzzed_batch(const SourceDefinition& source, size_t column_count, const record::Record& record) {
  std::vector<size_t> columns;
  while (columns.size() < column_count) columns.push_back(columns.size());
  SourceRows rows(source, columns);
  rows.begin(PartitionIndex(0), 0);
  WEIR_ASSERT(rows.add({&record, 1}) == 1);
  std::vector<EventTime> times;
  return rows.take(times);
}

}  // namespace
}  // namespace weir::streams

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir::streams;
  if (size < 2) return 0;
  static const SourceDefinition sources[] = {fuzzed_source(0), fuzzed_source(1), fuzzed_source(2), fuzzed_source(3),
                                             fuzzed_source(4)};
  const SourceDefinition& source = sources[data[0] % std::size(sources)];
  const weir::ByteView rest(reinterpret_cast<const std::byte*>(data) + 2, size - 2);
  const size_t key_size = std::min<size_t>(data[1], rest.size());
  weir::record::Record record;
  if (key_size > 0) record.key = rest.first(key_size);
  record.value = rest.subspan(key_size);
  const SourceBatch all = fuzzed_batch(source, source.declared, record);
  const SourceBatch few = fuzzed_batch(source, 1, record);
  WEIR_ASSERT(all.rows.rows == few.rows.rows && all.unreadable.count == few.unreadable.count, all.unreadable.reason);
  for (const weir::columnar::ColumnPtr& column : all.rows.columns) {
    if (all.rows.rows > 0) weir::columnar::json_of(column->value(0));
  }
  return 0;
}
