// Decides which expired segments are kept for readers that have not passed them (docs/retention.md). Pure.
//
// Invariants: a hold only postpones deletion, so HoldDecision::deleted never exceeds HeldLog::expired.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "weir/storage/retention.h"

namespace weir::storage {

// Like retention.ms and retention.bytes, they apply to the age of a segment and to the size of the whole log. -1 means no limit.
struct HoldLimits {
  int64_t max_ms = -1;
  int64_t max_bytes = -1;
};

enum class HoldLimit : uint8_t { kTime, kSize, kDisk };

struct HeldLog {
  std::span<const SegmentSummary> segments;
  size_t expired = 0;  // the leading segments that retention would delete without a hold
  Offset start = Offset(0);
  Offset local_start = Offset(0);  // the segments below it are only in tiered storage
  HoldLimits limits = {};
  TimestampMs now = 0;
};

struct HoldDecision {
  size_t deleted = 0;                    // leading segments
  std::optional<HoldLimit> broken = {};  // set if some of them have unread records
  int64_t freed_disk_bytes = 0;
  int64_t held_disk_bytes = 0;  // of the expired segments that remain
};

// `unread` is the lowest offset that a reader still needs; kNoOffset holds everything. At least `yield_bytes` of the held
// segments on the disk are deleted too, if there are that many.
HoldDecision decide_hold(const HeldLog& log, Offset unread, int64_t yield_bytes = 0);

// What one reader holds after a decision. Unless it holds something, both limits are unset.
struct ReaderHold {
  int64_t bytes = 0;
  TimestampMs ends_ms = kNoTimestamp;  // when its oldest segment reaches HoldLimits::max_ms
  int64_t remaining_bytes = -1;        // how much the log can grow until that segment exceeds HoldLimits::max_bytes
};
ReaderHold hold_of_reader(const HeldLog& log, const HoldDecision& decision, Offset next);

struct DiskUsage {
  int64_t total_bytes = 0;
  int64_t usable_bytes = 0;
  int64_t reserve_bytes = 0;
  int64_t growth_bytes = 0;  // by how much `usable_bytes` has fallen since the previous check
};
// The bytes that holds must give up so that the disk keeps a margin above its reserve; 0 if it has that margin.
int64_t disk_shortage(const DiskUsage& disk);

}  // namespace weir::storage
