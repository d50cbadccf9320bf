// Which log is compacted next, how far, and which of its segments become one. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "weir/base/ids.h"

namespace weir::storage {

// What a topic's configuration says about compaction.
struct CleaningRules {
  double dirty_ratio_min = 0.5;                             // min.cleanable.dirty.ratio
  int64_t lag_ms_min = 0;                                   // min.compaction.lag.ms
  int64_t lag_ms_max = INT64_MAX;                           // max.compaction.lag.ms
  int64_t delete_retention_ms = int64_t{24} * 3600 * 1000;  // delete.retention.ms
};

// A sealed segment.
struct SegmentToClean {
  Offset base_offset;
  Offset next_offset;  // of the segment behind it
  int64_t bytes = 0;
  size_t index_entries = 0;                    // of the fuller of its indexes
  TimestampMs first_timestamp = kNoTimestamp;  // of its first batch
  TimestampMs largest_timestamp = kNoTimestamp;
};

// How far a pass may go: to the end of the last segment that ends at or before `decided`, everything below which is decided and
// durable, and before the first one with records younger than the rules allow. `dirty` is where the last pass ended.
Offset cleanable_end(std::span<const SegmentToClean> segments, Offset dirty, Offset stable_end, const CleaningRules& rules,
                     TimestampMs now);

struct DirtyStats {
  int64_t clean_bytes = 0;
  int64_t dirty_bytes = 0;  // that a pass may clean
  int64_t overdue_ms = 0;   // since its oldest record should have been looked at
  double ratio() const {
    return dirty_bytes == 0 ? 0 : static_cast<double>(dirty_bytes) / static_cast<double>(clean_bytes + dirty_bytes);
  }
};
DirtyStats dirty_stats_of(std::span<const SegmentToClean> segments, Offset dirty, Offset end, const CleaningRules& rules,
                          TimestampMs now);

struct Candidate {
  DirtyStats dirty_stats;
  double dirty_ratio_min = 0.5;
  bool is_internal = false;  // its coordinator reads all of it again at a start
  bool is_partial = false;   // the last pass ended early, for want of room for its keys
};
// The next one; nullopt when none is dirty enough. Internal topics come first, then the dirtiest.
std::optional<size_t> choose(std::span<const Candidate> candidates);

struct SegmentLimits {
  int64_t bytes = 0;
  size_t index_entries = 0;
};
// Whether all of `next` has room in a file behind what was copied to it so far: from `copied.base_offset` on.
bool fits_in_group(const SegmentToClean& copied, const SegmentToClean& next, const SegmentLimits& room);

}  // namespace weir::storage
