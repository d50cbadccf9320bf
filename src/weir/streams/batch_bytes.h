// Estimates the memory size of batches. A column that several batches share is counted in each of them.
#pragma once

#include <cstddef>

#include "weir/columnar/batch.h"

namespace weir::streams {

// The overhead of an entry in a standard map or hash table, apart from its key and value.
inline constexpr size_t kMapEntryBytes = 48;

inline size_t memory_bytes(const columnar::Column& column) {
  return sizeof(column) + column.fixed.capacity() + column.heap.capacity() + column.ends.capacity() * sizeof(uint32_t) +
         column.valid.capacity() * sizeof(uint64_t) + column.index_bytes();
}

inline size_t memory_bytes(const columnar::Batch& batch) {
  size_t bytes = sizeof(batch) + batch.weights.capacity() * sizeof(int64_t);
  for (const columnar::ColumnPtr& column : batch.columns) bytes += sizeof(columnar::ColumnPtr) + memory_bytes(*column);
  return bytes;
}

// The size of the values alone, which approximates the encoded size of the rows.
inline size_t value_bytes(const columnar::Batch& batch) {
  size_t bytes = 0;
  for (const columnar::ColumnPtr& column : batch.columns)
    bytes += column->fixed.size() + column->heap.size() + column->ends.size() * sizeof(uint32_t);
  return bytes;
}

// The size of the values of one row.
inline size_t value_bytes(const columnar::Batch& batch, uint32_t row) {
  size_t bytes = 0;
  for (const columnar::ColumnPtr& column : batch.columns) {
    const size_t width = fixed_width(column->type.kind);
    bytes += width != 0 ? width : sizeof(uint32_t) + column->text(row).size();
  }
  return bytes;
}

}  // namespace weir::streams
