#include "weir/storage/clean/selection.h"

#include <algorithm>

namespace weir::storage {

Offset cleanable_end(std::span<const SegmentToClean> segments, Offset dirty, Offset stable_end, const CleaningRules& rules,
                     TimestampMs now) {
  Offset end = dirty;
  for (const SegmentToClean& segment : segments) {
    if (segment.next_offset <= dirty) continue;
    if (segment.next_offset > stable_end) break;
    // Use 128 bits, because a producer can send any timestamp.
    const __int128 age = static_cast<__int128>(now) - segment.largest_timestamp;
    if (rules.lag_ms_min > 0 && age < rules.lag_ms_min) break;
    end = segment.next_offset;
  }
  return end;
}

DirtyStats dirty_stats_of(std::span<const SegmentToClean> segments, Offset dirty, Offset end, const CleaningRules& rules,
                          TimestampMs now) {
  DirtyStats dirty_stats;
  for (const SegmentToClean& segment : segments) {
    if (segment.next_offset <= dirty) {
      dirty_stats.clean_bytes += segment.bytes;
      continue;
    }
    if (segment.next_offset > end) break;
    dirty_stats.dirty_bytes += segment.bytes;
    if (segment.first_timestamp <= 0) continue;
    const __int128 overdue = static_cast<__int128>(now) - segment.first_timestamp - rules.lag_ms_max;
    dirty_stats.overdue_ms = static_cast<int64_t>(std::clamp<__int128>(overdue, dirty_stats.overdue_ms, INT64_MAX));
  }
  return dirty_stats;
}

std::optional<size_t> choose(std::span<const Candidate> candidates) {
  const auto rank = [](const Candidate& one) { return std::pair(one.is_internal, one.dirty_stats.ratio()); };
  std::optional<size_t> best;
  for (size_t i = 0; i < candidates.size(); ++i) {
    const Candidate& one = candidates[i];
    const bool is_due = one.dirty_stats.ratio() > one.dirty_ratio_min || one.dirty_stats.overdue_ms > 0 || one.is_partial;
    if (one.dirty_stats.dirty_bytes == 0 || !is_due) continue;
    if (!best || rank(one) > rank(candidates[*best])) best = i;
  }
  return best;
}

bool fits_in_group(const SegmentToClean& copied, const SegmentToClean& next, const SegmentLimits& limits) {
  return copied.bytes + next.bytes <= limits.bytes && copied.index_entries + next.index_entries <= limits.index_entries &&
         next.next_offset - copied.base_offset <= int64_t{INT32_MAX} + 1;
}

}  // namespace weir::storage
