// Arithmetic on event times, their encoding in keys, and the stored progress of an operator.
#pragma once

#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "weir/base/endian.h"
#include "weir/streams/state/table.h"
#include "weir/streams/watermark.h"

namespace weir::streams {

// `time` plus `shift_us`, without overflow. kNoTime stays kNoTime.
inline TimestampUs shifted_time(TimestampUs time, int64_t shift_us) {
  TimestampUs sum = 0;
  if (time == kNoTime) return kNoTime;
  if (__builtin_add_overflow(time, shift_us, &sum)) return shift_us < 0 ? kNoTime : INT64_MAX;
  return sum;
}

// A time in a key: a fixed number of bytes that sort as the times do.
inline constexpr size_t kSortedTimeBytes = sizeof(TimestampUs);
inline void append_sorted_time(std::string& key, TimestampUs time) {
  std::byte bytes[kSortedTimeBytes];
  store_be(bytes, static_cast<uint64_t>(time) ^ uint64_t{1} << 63);
  key.append(reinterpret_cast<const char*>(bytes), sizeof bytes);
}
// Decodes the time at the start of `key`.
inline TimestampUs read_sorted_time(std::string_view key) {
  return static_cast<TimestampUs>(load_be<uint64_t>(reinterpret_cast<const std::byte*>(key.data())) ^ uint64_t{1} << 63);
}
// The time at the start of the first key of a sorted table.
inline std::optional<TimestampUs> first_time_in(const Table& table) {
  const auto first = table.first_from({});
  return first ? std::optional(read_sorted_time(first->key)) : std::nullopt;
}

// A time that never decreases, also across restarts. It is kNoTime at first.
class StoredTime {
 public:
  explicit StoredTime(std::string name) : table_(std::move(name), Table::Order::kHashed) {}

  TimestampUs get() const {
    const auto row = table_.find(kKey);
    return row ? read_sorted_time(*row) : kNoTime;
  }
  // Advances to `time`, and returns the stored time. Unless `is_needed`, it advances only by a minute or more, so that an idle
  // job rarely writes. It is needed in an epoch that has input, or that discards state or emits rows because of `time`.
  TimestampUs advance(TimestampUs time, bool is_needed = true) {
    const TimestampUs before = get();
    if (time <= before || (!is_needed && time < shifted_time(before, kIdleStepUs))) return before;
    std::string row;
    append_sorted_time(row, time);
    table_.put(kKey, row);
    return time;
  }
  Table& table() { return table_; }

 private:
  static constexpr std::string_view kKey = "time";
  static constexpr int64_t kIdleStepUs = 60'000'000;

  Table table_;
};

}  // namespace weir::streams
