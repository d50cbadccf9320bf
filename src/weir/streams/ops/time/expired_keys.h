// Counts the late rows of a group or a Top-N with a TTL: rows that expired before they arrived, and rows that would have
// continued a key whose state was already deleted. A backfill may give a different result for them.
//
// Invariants:
// - Nothing is stored, and the memory is constant. If a key's expiry was overwritten or lost in a restart, a row behind the
//   watermark that starts the key is counted, because it may be late.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "weir/streams/operator.h"

namespace weir::streams {

// The reason for a row that is skipped because it has expired.
inline constexpr std::string_view kExpiredOnArrival = "the row was skipped, because the watermark was more than the ttl past it";

class ExpiredKeys {
 public:
  struct Arrival {
    uint32_t row;
    TimestampUs time;
    TimestampUs latest;  // of the rows of its key, including this one
    bool is_first;       // the key has no earlier row
  };

  // `needs_earlier_rows` is false if only the latest row of a key affects the result.
  ExpiredKeys(int64_t ttl_us, bool needs_earlier_rows) : ttl_us_(ttl_us), needs_earlier_rows_(needs_earlier_rows) {}

  // Keys whose latest row is at `until` or earlier have expired.
  void advance(TimestampUs until);
  // The same after a restart, when those keys are unknown.
  void restore(TimestampUs until);
  // Records that the state of `key` is deleted.
  void add(std::string_view key, TimestampUs latest);
  // Whether a row at `time` needs count_if_late().
  bool is_behind(TimestampUs time) const { return time <= behind_until_; }
  // Returns whether the row was counted.
  bool count_if_late(std::string_view key, const Arrival& arrival, Output& out) const;
  bool needs_earlier_rows() const { return needs_earlier_rows_; }

 private:
  static constexpr size_t kSlots = 4096;

  // Both times are those of the last row that would have continued a key.
  struct Slot {
    size_t hash = 0;
    TimestampUs end = kNoTime;
    TimestampUs overwritten_end = kNoTime;
  };

  int64_t ttl_us_;
  bool needs_earlier_rows_;
  TimestampUs until_ = kNoTime;
  TimestampUs behind_until_ = kNoTime;
  TimestampUs restored_end_ = kNoTime;
  std::vector<Slot> slots_;  // by hash; empty until a key expires
};

}  // namespace weir::streams
