// The memory layout of one row of a Table: a header, then the key, then the row.
//
// Owner: the table that allocated it. Private to table.cc and key_order.h.
#pragma once

#include <cstdint>
#include <cstring>
#include <limits>
#include <new>
#include <string_view>

#include "weir/base/assert.h"

namespace weir::streams {

struct Entry {
  uint32_t change = 0;  // the 1-based index in the change list; 0 if unchanged
  uint32_t key_size : 31;
  uint32_t is_erased : 1;  // erased, but not yet reported by take_changes()
  uint32_t row_size;

  std::string_view key() const { return {begin(), key_size}; }
  std::string_view row() const { return {begin() + key_size, row_size}; }
  char* row_begin() { return const_cast<char*>(begin()) + key_size; }

  // Allocators round sizes up anyway, so a row can grow slightly in place.
  static size_t rounded(size_t key_size, size_t row_size) { return (sizeof(Entry) + key_size + row_size + 15) / 16 * 16; }
  size_t bytes() const { return rounded(key_size, row_size); }
  bool fits(size_t size) const { return rounded(key_size, size) == bytes(); }

  static Entry* make(std::string_view key, size_t row_size) {
    WEIR_ASSERT(key.size() < (uint64_t{1} << 31) && row_size <= std::numeric_limits<uint32_t>::max(), key.size(), row_size);
    auto* entry = new (::operator new(rounded(key.size(), row_size))) Entry;
    entry->key_size = static_cast<uint32_t>(key.size());
    entry->is_erased = 0;
    entry->row_size = static_cast<uint32_t>(row_size);
    if (!key.empty()) std::memcpy(const_cast<char*>(entry->begin()), key.data(), key.size());
    return entry;
  }
  static void free(Entry* entry) { ::operator delete(entry, entry->bytes()); }

 private:
  const char* begin() const { return reinterpret_cast<const char*>(this + 1); }
};

}  // namespace weir::streams
