// Reads and writes named integers in an alert's metadata table, which is stored under the name "notes", and in its tables of
// sums.
#pragma once

#include <optional>
#include <string>

#include "weir/alert/tick.h"
#include "weir/streams/state/table.h"

namespace weir::alert {

inline std::optional<int64_t> find_metadata(const streams::Table& metadata, std::string_view name) {
  const auto bytes = metadata.find(name);
  if (!bytes) return std::nullopt;
  return time_of(*bytes);
}

inline void put_metadata(streams::Table& metadata, std::string_view name, int64_t number) {
  std::string bytes;
  append_time(bytes, number);
  metadata.put(name, bytes);
}

// A sum of zero is not stored.
inline void add_to_sum(streams::Table& sums, std::string_view key, int64_t number) {
  const int64_t sum = find_metadata(sums, key).value_or(0) + number;
  if (sum == 0)
    sums.erase(key);
  else
    put_metadata(sums, key, sum);
}

}  // namespace weir::alert
