// The encoding of outbox table rows.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/base/assert.h"
#include "weir/base/endian.h"
#include "weir/base/time.h"

namespace weir::streams {

template <typename T>
std::string big_endian(T value) {
  std::byte bytes[sizeof(T)];
  store_be(bytes, value);
  return {reinterpret_cast<const char*>(bytes), sizeof(T)};
}
template <typename T>
T from_big_endian(std::string_view bytes) {
  WEIR_ASSERT(bytes.size() >= sizeof(T), bytes.size());
  return load_be<T>(reinterpret_cast<const std::byte*>(bytes.data()));
}

// A waiting record, encoded as timestamp, '+' or '-', value.
struct PendingRow {
  TimestampMs time;
  std::optional<std::string> value;  // nullopt for a tombstone
};
inline std::string pending_row(TimestampMs time, std::optional<std::string_view> value) {
  return big_endian(time).append(value ? "+" : "-").append(value.value_or(""));
}
inline PendingRow read_pending_row(std::string_view row) {
  const auto time = from_big_endian<TimestampMs>(row);
  const std::string_view rest = row.substr(sizeof time);
  return {time, rest.front() == '+' ? std::optional<std::string>(rest.substr(1)) : std::nullopt};
}

}  // namespace weir::streams
