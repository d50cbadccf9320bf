#include "weir/storage/retention_hold.h"

#include <algorithm>
#include <vector>

#include "weir/base/assert.h"
#include "weir/base/disk_reserve.h"

namespace weir::storage {
namespace {

// The margin lasts for this many checks at the current rate of growth, but growth raises it to at most a quarter of the disk.
constexpr int64_t kMarginChecks = 10;
constexpr int64_t kMarginShareOfDisk = 4;

// The leading expired segments of which a reader at `next` needs no record.
size_t count_passed_segments(const HeldLog& log, Offset next) {
  const auto expired = log.segments.first(log.expired);
  const auto needed = std::ranges::upper_bound(expired, std::max(next, log.start), {}, &SegmentSummary::next_offset);
  return static_cast<size_t>(needed - expired.begin());
}

int64_t bytes_on_disk(const HeldLog& log, size_t from, size_t to) {
  int64_t bytes = 0;
  for (const SegmentSummary& segment : log.segments.subspan(from, to - from))
    bytes += segment.next_offset > log.local_start ? segment.size_bytes : 0;
  return bytes;
}

}  // namespace

HoldDecision decide_hold(const HeldLog& log, Offset unread, int64_t yield_bytes) {
  WEIR_ASSERT(log.expired <= log.segments.size(), log.expired, log.segments.size());
  HoldDecision decision{.deleted = count_passed_segments(log, unread)};
  if (decision.deleted < log.expired) {
    const LogOptions limits{.retention_ms = log.limits.max_ms, .retention_bytes = log.limits.max_bytes};
    const Offset below = log.segments[log.expired - 1].next_offset;
    const std::vector<RetentionRule> beyond = expired_segments(log.segments, limits, log.start, below, log.now);
    if (beyond.size() > decision.deleted) {
      decision.broken = beyond[decision.deleted] == RetentionRule::kTime ? HoldLimit::kTime : HoldLimit::kSize;
      decision.deleted = std::min(beyond.size(), log.expired);
    }
  }
  // Tiered segments are given up only to reach those on the disk.
  yield_bytes = std::min(yield_bytes, bytes_on_disk(log, decision.deleted, log.expired));
  for (; yield_bytes > 0; ++decision.deleted) {
    yield_bytes -= bytes_on_disk(log, decision.deleted, decision.deleted + 1);
    decision.broken = HoldLimit::kDisk;
  }
  decision.freed_disk_bytes = bytes_on_disk(log, 0, decision.deleted);
  decision.held_disk_bytes = bytes_on_disk(log, decision.deleted, log.expired);
  return decision;
}

ReaderHold hold_of_reader(const HeldLog& log, const HoldDecision& decision, Offset next) {
  const size_t first = std::max(decision.deleted, count_passed_segments(log, next));
  ReaderHold hold;
  if (first >= log.expired) return hold;
  int64_t later_bytes = 0;
  for (size_t i = first; i < log.segments.size(); ++i) {
    hold.bytes += i < log.expired ? log.segments[i].size_bytes : 0;
    later_bytes += i > first ? log.segments[i].size_bytes : 0;
  }
  // A producer can send any timestamp.
  const TimestampMs newest = std::max<TimestampMs>(log.segments[first].largest_timestamp, 0);
  if (log.limits.max_ms >= 0) hold.ends_ms = newest + std::min(log.limits.max_ms, INT64_MAX - newest);
  if (log.limits.max_bytes >= 0) hold.remaining_bytes = std::max<int64_t>(log.limits.max_bytes - later_bytes, 0);
  return hold;
}

int64_t disk_shortage(const DiskUsage& disk) {
  const int64_t for_growth = std::min(kMarginChecks * disk.growth_bytes, disk.total_bytes / kMarginShareOfDisk);
  const int64_t margin = std::max(default_disk_reserve(disk.total_bytes), for_growth);
  return std::max<int64_t>(margin - (disk.usable_bytes - std::min(disk.reserve_bytes, disk.total_bytes)), 0);
}

}  // namespace weir::storage
