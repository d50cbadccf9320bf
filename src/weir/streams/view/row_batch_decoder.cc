#include "weir/streams/view/row_batch_decoder.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/bytes.h"
#include "weir/columnar/cell.h"
#include "weir/columnar/fixed_type.h"

namespace weir::streams {
namespace {

// Removes the first cell of `row`, and returns its value unless it is NULL. A `width` of 0 means a string.
[[gnu::always_inline]] inline std::optional<std::string_view> take_stored_cell(std::string_view& row, uint64_t width) {
  WEIR_ASSERT(!row.empty());
  const bool is_null = row.front() == columnar::kNullCell;
  row.remove_prefix(1);
  if (is_null) return std::nullopt;
  if (width == 0) {
    const std::byte* const begin = as_bytes(row).data();
    const std::byte* const text = get_unsigned_varint(begin, begin + row.size(), kVarintBytesMax, width);
    WEIR_ASSERT(text != nullptr);
    row.remove_prefix(static_cast<size_t>(text - begin));
  }
  WEIR_ASSERT(width <= row.size());
  const std::string_view value = row.substr(0, width);
  row.remove_prefix(width);
  return value;
}

columnar::ColumnPtr take_stored_column(std::span<std::string_view> rows, const columnar::Type& type) {
  columnar::ColumnBuilder column(type);
  column.reserve(static_cast<uint32_t>(rows.size()));
  if (fixed_width(type.kind) == 0) {
    for (std::string_view& row : rows) {
      const std::optional<std::string_view> cell = take_stored_cell(row, 0);
      cell ? column.add_text(*cell) : column.add_null();
    }
    return column.finish();
  }
  with_fixed_type(type.kind, [&](auto value) {
    for (std::string_view& row : rows) {
      const std::optional<std::string_view> cell = take_stored_cell(row, sizeof value);
      if (cell) std::memcpy(&value, cell->data(), sizeof value);
      cell ? column.add(value) : column.add_null();
    }
  });
  return column.finish();
}

}  // namespace

RowBatchDecoder::RowBatchDecoder(columnar::SchemaPtr schema) : schema_(std::move(schema)) {
  for (const columnar::Field& field : schema_->fields) single_nulls_.push_back(null_column(field.type, 1));
}

columnar::Batch RowBatchDecoder::decode(std::span<std::string_view> rows,
                                        const std::optional<std::vector<size_t>>& columns) const {
  columnar::Batch batch{.schema = schema_, .columns = {}, .weights = {}, .rows = static_cast<uint32_t>(rows.size())};
  batch.columns.reserve(schema_->fields.size());
  for (size_t i = 0; i < schema_->fields.size(); ++i) {
    const columnar::Type& type = schema_->fields[i].type;
    if (!columns || std::ranges::binary_search(*columns, i)) {
      batch.columns.push_back(take_stored_column(rows, type));
      continue;
    }
    batch.columns.push_back(batch.rows == 1 ? single_nulls_[i] : null_column(type, batch.rows));
    if (columns->empty() || columns->back() < i) continue;
    const size_t width = fixed_width(type.kind);
    for (std::string_view& row : rows) take_stored_cell(row, width);
  }
  return batch;
}

void RowBatchDecoder::append_columns(std::string& bytes, std::string_view row, std::span<const size_t> columns) const {
  for (size_t i = 0; i < schema_->fields.size(); ++i) {
    const char* const cell = row.data();
    take_stored_cell(row, fixed_width(schema_->fields[i].type.kind));
    std::ranges::binary_search(columns, i) ? bytes.append(cell, row.data()) : bytes.append(1, columnar::kNullCell);
  }
}

}  // namespace weir::streams
