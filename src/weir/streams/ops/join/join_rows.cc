#include "weir/streams/ops/join/join_rows.h"

#include <cstring>
#include <memory>
#include <numeric>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/fixed_type.h"

namespace weir::streams {

using columnar::Column;

namespace {

void add_cell_sizes(const Column& column, std::span<size_t> sizes) {
  const size_t width = fixed_width(column.type.kind);
  if (width != 0 && column.valid.empty()) {
    for (size_t& size : sizes) size += width;
    return;
  }
  for (uint32_t row = 0; row < sizes.size(); ++row) {
    if (column.is_null(row)) continue;
    const size_t size = width != 0 ? width : column.text(row).size();
    sizes[row] += width != 0 ? size : unsigned_varint_size(size) + size;
  }
}

// Writes the cell of each row at its offset, and advances the offsets. `put` writes a value that is not NULL.
template <typename Put>
void pack_cells(const Column& column, char* bytes, std::span<size_t> offsets, Put put) {
  for (uint32_t row = 0; row < offsets.size(); ++row) {
    char* at = bytes + offsets[row];
    const bool is_null = column.is_null(row);
    *at++ = is_null ? 0 : 1;
    if (!is_null) put(row, at);
    offsets[row] = static_cast<size_t>(at - bytes);
  }
}

void pack_column(const Column& column, char* bytes, std::span<size_t> offsets) {
  if (fixed_width(column.type.kind) == 0) {
    return pack_cells(column, bytes, offsets, [&](uint32_t row, char*& at) {
      const std::string_view text = column.text(row);
      put_packed_number(at, text.size());
      at += text.copy(at, text.size());
    });
  }
  columnar::with_fixed_type(column.type.kind, [&](auto zero) {
    pack_cells(column, bytes, offsets, [values = column.fixed.data()](uint32_t row, char*& at) {
      std::memcpy(at, values + row * sizeof zero, sizeof zero);
      at += sizeof zero;
    });
  });
}

void set_unpacked_null(Column& column, size_t row) {
  if (column.valid.empty()) column.valid.assign((column.rows + 63) / 64, ~uint64_t{0});
  column.valid[row / 64] &= ~(uint64_t{1} << (row % 64));
}

template <size_t kWidth>
void unpack_fixed_cells(std::span<const char*> cursors, Column& column) {
  column.fixed.resize(cursors.size() * kWidth);
  std::byte* const values = column.fixed.data();
  for (size_t row = 0; row < cursors.size(); ++row) {
    const char* at = cursors[row];
    if (*at++ == 0) {
      set_unpacked_null(column, row);
    } else {
      std::memcpy(values + row * kWidth, at, kWidth);
      at += kWidth;
    }
    cursors[row] = at;
  }
}

void unpack_text_cells(std::span<const char*> cursors, Column& column) {
  column.ends.resize(cursors.size());
  size_t total = 0;
  for (size_t row = 0; row < cursors.size(); ++row) {
    if (*cursors[row]++ == 0)
      set_unpacked_null(column, row);
    else
      total += take_packed_number(cursors[row]);
    column.ends[row] = static_cast<uint32_t>(total);
  }
  WEIR_ASSERT(total <= UINT32_MAX, total);
  column.heap.resize_and_overwrite(total, [&](char* heap, size_t) {
    uint32_t begin = 0;
    for (size_t row = 0; row < cursors.size(); ++row) {
      const uint32_t size = column.ends[row] - begin;
      std::memcpy(heap + begin, cursors[row], size);
      cursors[row] += size;
      begin += size;
    }
    return total;
  });
}

}  // namespace

void PackedRows::assign(const columnar::Batch& batch, std::span<const size_t> columns) {
  ends_.assign(batch.rows, columns.size());
  for (const size_t column : columns) add_cell_sizes(*batch.columns[column], ends_);
  size_t total = 0;
  for (size_t& size : ends_) total += std::exchange(size, total);
  // Each offset moves from the start of its row to the end.
  bytes_.clear();
  bytes_.resize_and_overwrite(total, [&](char* bytes, size_t) {
    for (const size_t column : columns) pack_column(*batch.columns[column], bytes, ends_);
    return total;
  });
}

columnar::ColumnPtr unpack_column(const columnar::Type& type, std::span<const char*> cursors) {
  auto column = std::make_shared<Column>();
  column->type = type;
  column->rows = static_cast<uint32_t>(cursors.size());
  if (fixed_width(type.kind) == 0)
    unpack_text_cells(cursors, *column);
  else
    columnar::with_fixed_type(type.kind, [&](auto zero) { unpack_fixed_cells<sizeof zero>(cursors, *column); });
  return column;
}

columnar::Batch unpack_batch(const columnar::SchemaPtr& schema, std::span<const char*> cursors, std::vector<int64_t> weights) {
  WEIR_ASSERT(cursors.size() == weights.size() && cursors.size() <= columnar::kBatchRowsMax, cursors.size(), weights.size());
  columnar::Batch batch{.schema = schema, .weights = std::move(weights), .rows = static_cast<uint32_t>(cursors.size())};
  for (const columnar::Field& field : schema->fields) batch.columns.push_back(unpack_column(field.type, cursors));
  return batch;
}

std::vector<size_t> all_column_indexes(const columnar::Schema& schema) {
  std::vector<size_t> columns(schema.fields.size());
  std::iota(columns.begin(), columns.end(), 0);
  return columns;
}

}  // namespace weir::streams
