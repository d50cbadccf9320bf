// Parses arbitrary lines as JSON records of one source. Property: no crash; a rejected record adds nothing to the columns; an
// accepted row survives a round trip through JSON, and has the same values when only some columns are read.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/json/json_reader.h"

namespace weir::columnar {
namespace {

const SchemaPtr& schema_of_all_types() {
  static const SchemaPtr schema = std::make_shared<const Schema>(Schema{{{"b", {TypeKind::kBoolean}},
                                                                         {"s", {TypeKind::kSmallint}},
                                                                         {"i", {TypeKind::kInteger}},
                                                                         {"l", {TypeKind::kBigint}},
                                                                         {"n", {TypeKind::kNumeric}},
                                                                         {"price", {TypeKind::kNumeric, 10, 2}},
                                                                         {"f", {TypeKind::kFloat8}},
                                                                         {"text", {TypeKind::kText}},
                                                                         {"d", {TypeKind::kDate}},
                                                                         {"t", {TypeKind::kTimestamp}},
                                                                         {"at", {TypeKind::kTimestamptz}},
                                                                         {"span", {TypeKind::kInterval}},
                                                                         {"json", {TypeKind::kJsonb}}}});
  return schema;
}

std::string as_json(const Batch& row) {
  codec::JsonWriter json;
  json.begin_object();
  for (size_t i = 0; i < row.columns.size(); ++i) json.key(row.schema->fields[i].name).raw(json_of(row.columns[i]->value(0)));
  return json.end_object().take();
}

// Returns a batch of one row, or of none if the record is rejected.
Batch read_record(JsonReader& reader, std::string_view record) {
  BatchBuilder builder(schema_of_all_types());
  const auto read = reader.read(record, builder);
  if (read) {
    builder.end_row();
  } else {
    WEIR_ASSERT(read.error().code() == ErrorCode::kInvalidArgument && !read.error().message().empty());
    for (size_t i = 0; i < schema_of_all_types()->fields.size(); ++i) WEIR_ASSERT(builder.column(i).rows() == 0, i);
  }
  return builder.finish();
}

void check_record(JsonReader& reader, JsonReader& again, JsonReader& some, std::string_view record) {
  const Batch row = read_record(reader, record);
  if (row.rows == 0) return;
  const std::string written = as_json(row);
  const Batch same = read_record(again, written);
  WEIR_ASSERT(same.rows == 1 && as_json(same) == written, written);
  const Batch part = read_record(some, record);
  WEIR_ASSERT(part.rows == 1, written);
  for (const size_t column : {size_t{3}, size_t{7}}) {
    WEIR_ASSERT(json_of(part.columns[column]->value(0)) == json_of(row.columns[column]->value(0)), written);
  }
}

}  // namespace
}  // namespace weir::columnar

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir::columnar;
  std::string_view rest(reinterpret_cast<const char*>(data), size);
  const SchemaPtr& schema = schema_of_all_types();
  const size_t columns = schema->fields.size();
  JsonReader reader(schema, columns, EpochUnit::kMilliseconds);
  JsonReader again(schema, columns);
  JsonReader some(schema, columns, EpochUnit::kMilliseconds, std::vector<size_t>{3, 7});
  while (!rest.empty()) {
    const size_t end = std::min(rest.find('\n'), rest.size());
    check_record(reader, again, some, rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return 0;
}
