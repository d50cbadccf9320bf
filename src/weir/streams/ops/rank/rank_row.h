// The encoding of rows in the tables of Top-N and of incremental window functions. Its bytes break the ties of ORDER BY and can
// also be decoded, so a table stores each row once, in its key.
//
// Format: the keys of all columns (columnar/key.cc), then the cells of those columns whose key does not determine their value.
// No encoded row is a prefix of another. Rows sort as they do in the general operator (rank.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/columnar/batch.h"
#include "weir/streams/value_forms.h"

namespace weir::streams {

class RankRowCodec {
 public:
  explicit RankRowCodec(columnar::SchemaPtr schema);

  void append(std::string& bytes, const columnar::Batch& batch, uint32_t row) const;
  // Adds the values of a row to the first columns of `into`. The caller ends the row.
  void read(std::string_view bytes, columnar::BatchBuilder& into) const;
  void read(std::string_view bytes, std::span<columnar::ColumnBuilder> into) const;

 private:
  template <typename ColumnAt>
  void read_into(std::string_view bytes, ColumnAt column_at) const;

  columnar::SchemaPtr schema_;
  std::vector<size_t> cell_columns_;
};

// Whether the key of a value does not determine it.
inline bool needs_cell(columnar::TypeKind kind) { return has_multiple_forms(kind) || kind == columnar::TypeKind::kArray; }
// The size of the key of the value at the start of `key`.
size_t key_size_of_value(std::string_view key, const columnar::Type& type);
// Decodes the cell of type `field` at the start of `cells`, and removes it.
void take_cell(std::string_view& cells, const columnar::Field& field, columnar::ColumnBuilder& into);

// The fields of stored rows: a varint, and bytes that follow their size.
inline void append_count(std::string& bytes, uint64_t count) {
  for (; count >= 0x80; count >>= 7) bytes += static_cast<char>(count | 0x80);
  bytes += static_cast<char>(count);
}
// Returns the count and its size.
std::pair<uint64_t, size_t> read_long_count(std::string_view bytes);
inline uint64_t take_count(std::string_view& bytes) {
  if (bytes.empty() || static_cast<uint8_t>(bytes.front()) >= 0x80) [[unlikely]] {
    const auto [count, size] = read_long_count(bytes);
    bytes.remove_prefix(size);
    return count;
  }
  const auto count = static_cast<uint8_t>(bytes.front());
  bytes.remove_prefix(1);
  return count;
}
inline void append_sized(std::string& bytes, std::string_view field) {
  append_count(bytes, field.size());
  if (!field.empty()) bytes += field;
}
// Appends the sized field that append() adds to `bytes`.
void append_sized_with(std::string& bytes, const auto& append) {
  const size_t begin = bytes.size();
  bytes += '\0';
  append();
  const size_t size = bytes.size() - begin - 1;
  bytes[begin] = static_cast<char>(size);
  if (size < 0x80) return;
  std::string count;
  append_count(count, size);
  bytes.replace(begin, 1, count);
}
inline std::string_view take_sized(std::string_view& bytes) {
  const uint64_t size = take_count(bytes);
  WEIR_ASSERT(size <= bytes.size());
  const std::string_view field(bytes.data(), size);
  bytes.remove_prefix(size);
  return field;
}

}  // namespace weir::streams
