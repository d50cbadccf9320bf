// Converts between batches and the packed rows that joins store, one column at a time. A packed row is a sequence of the cells
// that columnar/row.h describes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/varint.h"
#include "weir/columnar/batch.h"

namespace weir::streams {

// Stored bytes are checksummed, so these two do not check bounds. Each advances `at`.
inline uint64_t take_packed_number(const char*& at) {
  uint64_t value = static_cast<uint8_t>(*at++);
  if (value < 0x80) return value;
  value &= 0x7f;
  for (unsigned shift = 7;; shift += 7) {
    const auto byte = static_cast<uint8_t>(*at++);
    value |= uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return value;
  }
}
inline void put_packed_number(char*& at, uint64_t value) {
  at = reinterpret_cast<char*>(put_unsigned_varint(reinterpret_cast<std::byte*>(at), value));
}

class PackedRows {
 public:
  // Packs the given columns of every row of `batch`.
  void assign(const columnar::Batch& batch, std::span<const size_t> columns);
  std::string_view operator[](uint32_t row) const {
    const size_t begin = row == 0 ? 0 : ends_[row - 1];
    return {bytes_.data() + begin, ends_[row] - begin};
  }
  size_t size() const { return ends_.size(); }
  size_t memory_bytes() const { return bytes_.capacity() + ends_.capacity() * sizeof(size_t); }

 private:
  std::string bytes_;
  std::vector<size_t> ends_;
};

// Decodes one cell at each of `cursors`, and advances them to the next cell.
columnar::ColumnPtr unpack_column(const columnar::Type& type, std::span<const char*> cursors);
// Decodes rows that have all columns of `schema`.
columnar::Batch unpack_batch(const columnar::SchemaPtr& schema, std::span<const char*> cursors, std::vector<int64_t> weights);
// The indexes of all columns of `schema`.
std::vector<size_t> all_column_indexes(const columnar::Schema& schema);

}  // namespace weir::streams
