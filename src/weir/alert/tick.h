// Ticks: an alert's event time advances in whole seconds. The rows of one second are processed together, so the same records give
// the same firings however they are divided into epochs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "weir/base/endian.h"
#include "weir/columnar/type.h"

namespace weir::alert {

using columnar::TimestampUs;

inline constexpr int64_t kTickUs = 1'000'000;

// The last tick at or before `time`.
constexpr TimestampUs floor_tick(TimestampUs time) {
  const int64_t rest = time % kTickUs;
  const TimestampUs tick = time - rest - (rest < 0 ? kTickUs : 0);
  return tick > time ? time : tick;  // guards against underflow at the minimum time
}
// The tick that processes a row with event time `time`: the first one after it.
constexpr TimestampUs tick_of(TimestampUs time) { return floor_tick(time) + kTickUs; }
// Rounds a duration up to whole ticks.
constexpr int64_t round_up_to_ticks(int64_t duration_us) { return (duration_us + kTickUs - 1) / kTickUs * kTickUs; }

// An order-preserving encoding of times, for table keys.
inline constexpr size_t kTimeBytes = 8;
inline void append_time(std::string& key, TimestampUs time) {
  std::byte bytes[kTimeBytes];
  store_be(bytes, static_cast<uint64_t>(time) ^ (uint64_t{1} << 63));
  key.append(reinterpret_cast<const char*>(bytes), kTimeBytes);
}
inline TimestampUs time_of(std::string_view key) {
  return static_cast<TimestampUs>(load_be<uint64_t>(reinterpret_cast<const std::byte*>(key.data())) ^ (uint64_t{1} << 63));
}

}  // namespace weir::alert
