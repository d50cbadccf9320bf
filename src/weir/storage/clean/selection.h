// Selects the next log to compact, the cleanable section of it, and the segments to merge. Does no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "weir/base/ids.h"

namespace weir::storage {

// The compaction options of a topic.
struct CleaningRules {
  double dirty_ratio_min = 0.5;                             // min.cleanable.dirty.ratio
  int64_t lag_ms_min = 0;                                   // min.compaction.lag.ms
  int64_t lag_ms_max = INT64_MAX;                           // max.compaction.lag.ms
  int64_t delete_retention_ms = int64_t{24} * 3600 * 1000;  // delete.retention.ms
};

// A sealed segment.
struct SegmentToClean {
  Offset base_offset;
  Offset next_offset;  // the base offset of the next segment
  int64_t bytes = 0;
  size_t index_entries = 0;                    // the entry count of the larger of its two indexes
  TimestampMs first_timestamp = kNoTimestamp;  // the timestamp of its first batch
  TimestampMs largest_timestamp = kNoTimestamp;
};

// Returns the offset up to which a pass may clean: the end of the last segment that ends at or before `stable_end` and precedes
// any segment with records younger than min.compaction.lag.ms. `dirty` is where the last pass ended.
Offset cleanable_end(std::span<const SegmentToClean> segments, Offset dirty, Offset stable_end, const CleaningRules& rules,
                     TimestampMs now);

struct DirtyStats {
  int64_t clean_bytes = 0;
  int64_t dirty_bytes = 0;  // counts only the bytes that a pass may clean
  int64_t overdue_ms = 0;   // by how much the oldest dirty record exceeds max.compaction.lag.ms
  double ratio() const {
    return dirty_bytes == 0 ? 0 : static_cast<double>(dirty_bytes) / static_cast<double>(clean_bytes + dirty_bytes);
  }
};
DirtyStats dirty_stats_of(std::span<const SegmentToClean> segments, Offset dirty, Offset end, const CleaningRules& rules,
                          TimestampMs now);

struct Candidate {
  DirtyStats dirty_stats;
  double dirty_ratio_min = 0.5;
  bool is_internal = false;  // its coordinator replays the whole log at startup
  bool is_partial = false;   // the last pass ended early because its key table was full
};
// Returns the index of the next log to clean, or nullopt if none is dirty enough. Internal topics come first, then the dirtiest.
std::optional<size_t> choose(std::span<const Candidate> candidates);

struct SegmentLimits {
  int64_t bytes = 0;
  size_t index_entries = 0;
};
// Whether all of `next` fits in the output segment, whose contents so far are described by `copied`.
bool fits_in_group(const SegmentToClean& copied, const SegmentToClean& next, const SegmentLimits& limits);

}  // namespace weir::storage
