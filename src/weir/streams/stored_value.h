// Reads and writes the values in the rows of tables. Fixed-size values are in the byte order of the machine, at any alignment.
#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

template <typename T>
T load_stored(const char* from) {
  T value;
  std::memcpy(static_cast<void*>(&value), from, sizeof value);
  return value;
}
// The value at the start of `bytes`.
template <typename T>
T load_stored(std::string_view bytes) {
  WEIR_ASSERT(bytes.size() >= sizeof(T), bytes.size());
  return load_stored<T>(bytes.data());
}
template <typename T>
void store_at(char* into, const T& value) {
  std::memcpy(into, static_cast<const void*>(&value), sizeof value);
}

inline int64_t read_count(const char* from) { return load_stored<int64_t>(from); }

// Returns false if the count overflowed.
inline bool add_to_count(char* at, int64_t more) {
  int64_t count = 0;
  const bool has_overflowed = __builtin_add_overflow(read_count(at), more, &count);
  store_at(at, count);
  return !has_overflowed;
}

// Adds to the count at the start of the row of `key`, and returns the sum. Erases the row if that is zero. In a new row, `rest`
// follows the count.
inline int64_t add_to_counted_row(Table& table, std::string_view key, int64_t more, std::string_view rest = {}) {
  const Table::RowRef place = table.edit(key, sizeof more + rest.size());
  WEIR_ASSERT(place.row.size() >= sizeof more, place.row.size());
  if (place.is_new) rest.copy(place.row.data() + sizeof more, rest.size());
  add_to_count(place.row.data(), more);
  const int64_t count = read_count(place.row.data());
  if (count == 0) table.erase(key);
  return count;
}

// These decode the formats of columnar/row.h. Stored bytes are checksummed, so a failure is a bug.
inline void read_stored_row(std::string_view row, columnar::BatchBuilder& into, int64_t weight = 1) {
  const Result<void> read = read_row(row, into, weight);
  WEIR_ASSERT(read, read.error().message(), row.size());
}
// An empty `cell` is NULL.
inline void read_stored_cell(std::string_view cell, columnar::ColumnBuilder& into) {
  if (cell.empty()) return into.add_null();
  const Result<void> read = read_cells(cell, into);
  WEIR_ASSERT(read, read.error().message(), cell.size());
}

}  // namespace weir::streams
