// The latest time for which a temporal join has looked up each key. A version that is not after it has arrived too late.
//
// Owner: the join, which lists table() among its tables.
//
// Format: the key -> a time. The empty key has the latest time of the keys that were discarded.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "weir/streams/ops/time/event_time.h"

namespace weir::streams {

class JoinedTimes {
 public:
  explicit JoinedTimes(std::string name) : table_(std::move(name), Table::Order::kHashed) {}
  Table& table() { return table_; }

  void add(std::string_view key, TimestampUs time) {
    const TimestampUs known = stored(key);
    if (time <= known) return;
    if (known == kNoTime) unchecked_ += 2;
    std::string row;
    append_sorted_time(row, time);
    table_.put(key, row);
  }
  // An upper bound if keys were discarded.
  TimestampUs latest(std::string_view key) const { return std::max(stored(key), stored("")); }
  // Discards times before `horizon`. It checks two keys for each one that was added.
  void discard_some(TimestampUs horizon) {
    for (size_t ranges = 0; unchecked_ > 0 && ranges < kRanges; ++ranges) discard_in_next_range(horizon);
    unchecked_ = std::min<int64_t>(unchecked_, 0);
  }

 private:
  void discard_in_next_range(TimestampUs horizon) {
    TimestampUs discarded = kNoTime;
    table_.erase_in_range(next_range_++ % kRanges, [&](std::string_view key, std::string_view row) {
      --unchecked_;
      if (key.empty() || read_sorted_time(row) >= horizon) return false;
      discarded = std::max(discarded, read_sorted_time(row));
      return true;
    });
    add("", discarded);
  }
  TimestampUs stored(std::string_view key) const {
    const auto row = table_.find(key);
    return row ? read_sorted_time(*row) : kNoTime;
  }

  Table table_;
  size_t next_range_ = 0;
  int64_t unchecked_ = 0;
};

}  // namespace weir::streams
