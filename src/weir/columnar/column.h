// A column of values of one type, in Arrow's layout: a validity bitmap, and either fixed-width values or end offsets into a heap
// of bytes.
//
// Owner: shared, and immutable once it is in a Batch. Build it with ColumnBuilder.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/assert.h"
#include "weir/columnar/value.h"

namespace weir::columnar {

class JsonbIndex;  // jsonb_index.h

struct Column {
  Type type;
  uint32_t rows = 0;
  std::vector<uint64_t> valid;   // validity bitmap: row i is bit i % 64 of word i / 64; empty if no row is NULL
  std::vector<std::byte> fixed;  // rows * fixed_width bytes; the slot of a NULL is zero
  std::vector<uint32_t> ends;    // text, jsonb and arrays: the end offset of each row in `heap`
  std::string heap;
  std::shared_ptr<const JsonbIndex> jsonb_index = {};  // may be null

  bool is_null(uint32_t row) const { return !valid.empty() && ((valid[row / 64] >> (row % 64)) & 1) == 0; }
  template <typename T>
  T get(uint32_t row) const {
    T value;
    std::memcpy(&value, fixed.data() + size_t{row} * sizeof(T), sizeof(T));
    return value;
  }
  std::string_view text(uint32_t row) const {
    const uint32_t begin = row == 0 ? 0 : ends[row - 1];
    return {heap.data() + begin, ends[row] - begin};
  }
  Value value(uint32_t row) const;
  size_t index_bytes() const;
};
using ColumnPtr = std::shared_ptr<const Column>;

class ColumnBuilder {
 public:
  explicit ColumnBuilder(Type type) : width_(fixed_width(type.kind)) { column_.type = type; }

  const Type& type() const { return column_.type; }
  uint32_t rows() const { return column_.rows; }
  size_t heap_bytes() const { return column_.heap.size(); }
  void reserve(uint32_t rows, size_t heap_bytes = 0);
  void add_null() {
    const uint32_t row = column_.rows;
    if (column_.valid.size() <= row / 64) grow_validity_bitmap();
    column_.valid[row / 64] &= ~(uint64_t{1} << (row % 64));
    if (width_ == 0)
      column_.ends.push_back(static_cast<uint32_t>(column_.heap.size()));
    else if (row * width_ == column_.fixed.size())
      grow();  // unused slots are zero
    ++column_.rows;
  }
  // T must be the C++ type that type.h lists for this column's type.
  template <typename T>
  void add(T value) {
    WEIR_ASSERT(sizeof(T) == width_, sizeof(T), width_);
    const size_t at = size_t{column_.rows} * sizeof(T);
    if (at == column_.fixed.size()) grow();
    std::memcpy(column_.fixed.data() + at, &value, sizeof(T));
    ++column_.rows;
  }
  void add_text(std::string_view text) {
    WEIR_ASSERT(width_ == 0 && text.size() <= UINT32_MAX - column_.heap.size(), width_, text.size(), column_.heap.size());
    column_.heap += text;
    column_.ends.push_back(static_cast<uint32_t>(column_.heap.size()));
    ++column_.rows;
  }
  // Adds the text that `write(char* out)` produces in place. It may use `bytes_max` bytes, and returns the end of the text.
  template <typename Write>
  void write_text(size_t bytes_max, Write write) {
    const size_t begin = column_.heap.size();
    WEIR_ASSERT(width_ == 0 && bytes_max <= UINT32_MAX - begin, width_, bytes_max, begin);
    column_.heap.resize_and_overwrite(begin + bytes_max,
                                      [&](char* heap, size_t) { return static_cast<size_t>(write(heap + begin) - heap); });
    column_.ends.push_back(static_cast<uint32_t>(column_.heap.size()));
    ++column_.rows;
  }
  // Creates the index if the column has none yet.
  JsonbIndex& jsonb_index();
  // Copies a row of `from`, which must have this column's type.
  void add_from(const Column& from, uint32_t row);
  // `value` must be NULL or of this column's kind.
  void add_value(const Value& value);
  // Keeps only the first `rows` rows.
  void truncate(uint32_t rows);
  // Returns the column and resets the builder.
  ColumnPtr finish();

 private:
  void grow_validity_bitmap();
  void grow();

  // Until finish(), `fixed` has spare capacity and `valid` may end after the last NULL. Its bits beyond the last row are set.
  Column column_;
  size_t width_;  // bytes per value in `fixed`
  std::shared_ptr<JsonbIndex> jsonb_index_;
};

}  // namespace weir::columnar
