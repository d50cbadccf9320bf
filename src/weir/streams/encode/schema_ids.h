// The schema IDs in the prefixes of keys and values. RowEncoder writes zeros there, so that rows can be encoded and stored while
// the registry is unavailable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "weir/base/endian.h"

namespace weir::streams {

inline constexpr size_t kSchemaPrefixBytes = 5;  // a zero byte and the ID, big-endian

// Does nothing without an `id`.
inline void set_schema_id(std::string& data, std::optional<int32_t> id) {
  if (id && data.size() >= kSchemaPrefixBytes) store_be(reinterpret_cast<std::byte*>(data.data() + 1), *id);
}

// Nullopt for data without a prefix.
struct SchemaIds {
  std::optional<int32_t> key;
  std::optional<int32_t> value;

  void apply(std::string& key_data, std::optional<std::string>& value_data) const {
    set_schema_id(key_data, key);
    if (value_data) set_schema_id(*value_data, value);
  }
};

}  // namespace weir::streams
