// The format of the table that holds the rows of a materialized view, or a copy of them. Performs no I/O.
//
// Format: keys and rows are encoded as in columnar/row.h; a count is 8 bytes.
// - With a key: the key columns as a key -> the row.
// - Without a key, and with ViewLayout::stores_rows_once: the row -> the count of equal rows.
// - Otherwise: all columns as a key -> the count, then the row. A row that equals a stored row but prints differently (1.00 and
//   1.0) has its own bytes appended to that key.
#pragma once

#include <cstdint>
#include <cstring>
#include <numeric>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/columnar/row.h"
#include "weir/streams/view/view_layout.h"

namespace weir::streams {

struct StoredRow {
  std::string_view values;
  int64_t count = 0;
};

class StoredRows {
 public:
  explicit StoredRows(ViewLayout layout) : layout_(std::move(layout)), key_columns_(layout_.key) {
    if (!is_counted()) return;
    key_columns_.resize(layout_.schema->fields.size());
    std::iota(key_columns_.begin(), key_columns_.end(), 0);
  }

  const ViewLayout& layout() const { return layout_; }
  bool is_counted() const { return layout_.key.empty(); }
  // The view's key, or all columns.
  const std::vector<size_t>& key_columns() const { return key_columns_; }

  void append_table_key(std::string& key, const columnar::Batch& batch, uint32_t row) const {
    if (layout_.stores_rows_once)
      append_row(key, batch, row);
    else
      append_key(key, batch, row, key_columns_);
  }

  // Decodes an entry of the table.
  StoredRow row_of(std::string_view key, std::string_view value) const {
    if (!is_counted()) return {value, 1};
    StoredRow row{layout_.stores_rows_once ? key : value.substr(sizeof(int64_t))};
    std::memcpy(&row.count, value.data(), sizeof row.count);
    return row;
  }

 private:
  ViewLayout layout_;
  std::vector<size_t> key_columns_;
};

}  // namespace weir::streams
