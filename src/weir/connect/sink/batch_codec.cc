#include "weir/connect/sink/batch_codec.h"

#include <cstring>

#include "weir/base/assert.h"
#include "weir/streams/sink/outbox_rows.h"

namespace weir::connect {
namespace {

template <typename Array>
void append_stored_array(std::string& bytes, const Array& array) {
  const uint64_t size = array.size() * sizeof(typename Array::value_type);
  bytes += streams::big_endian(size);
  if (size > 0) bytes.append(reinterpret_cast<const char*>(array.data()), size);
}

template <typename Array>
void read_stored_array(std::string_view& bytes, Array& array) {
  const auto size = streams::from_big_endian<uint64_t>(bytes);
  bytes.remove_prefix(sizeof size);
  WEIR_ASSERT(size <= bytes.size(), size, bytes.size());
  array.resize(size / sizeof(typename Array::value_type));
  if (size > 0) std::memcpy(array.data(), bytes.data(), size);
  bytes.remove_prefix(size);
}

}  // namespace

void append_batch(std::string& bytes, const columnar::Batch& batch) {
  bytes += streams::big_endian(uint64_t{batch.rows});
  append_stored_array(bytes, batch.weights);
  for (const columnar::ColumnPtr& column : batch.columns) {
    append_stored_array(bytes, column->valid);
    append_stored_array(bytes, column->fixed);
    append_stored_array(bytes, column->ends);
    append_stored_array(bytes, column->heap);
  }
}

columnar::Batch read_batch(std::string_view bytes, const columnar::SchemaPtr& schema) {
  columnar::Batch batch;
  batch.schema = schema;
  batch.rows = static_cast<uint32_t>(streams::from_big_endian<uint64_t>(bytes));
  bytes.remove_prefix(sizeof(uint64_t));
  read_stored_array(bytes, batch.weights);
  for (const columnar::Field& field : schema->fields) {
    auto column = std::make_shared<columnar::Column>();
    column->type = field.type;
    column->rows = batch.rows;
    read_stored_array(bytes, column->valid);
    read_stored_array(bytes, column->fixed);
    read_stored_array(bytes, column->ends);
    read_stored_array(bytes, column->heap);
    batch.columns.push_back(std::move(column));
  }
  WEIR_ASSERT(bytes.empty(), bytes.size());
  return batch;
}

}  // namespace weir::connect
