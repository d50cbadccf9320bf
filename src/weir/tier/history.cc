#include "weir/tier/history.h"

#include <algorithm>

namespace weir::tier {
namespace {

// A leader writes only one record at each offset, so equal epochs mean equal records. An unknown epoch proves no difference.
Offset first_difference(const LocalHistory& log, const Manifest& manifest) {
  const Offset from = std::max(log.start, manifest.start);
  Offset end = std::min(log.end, manifest.end());
  for (const storage::LeaderEpochCache* epochs : {&log.epochs, &manifest.epochs}) {
    for (const storage::LeaderEpochCache::Entry& entry : epochs->entries()) {
      Offset offset = std::max(from, entry.start_offset);
      // A rebuilt manifest does not know the epochs of a lost object.
      for (size_t i = manifest.index_of(offset); i < manifest.segments.size() && manifest.segments[i].bytes == 0; ++i)
        offset = manifest.segments[i].end;
      if (offset >= end) break;
      const LeaderEpoch local = log.epochs.at(offset);
      const LeaderEpoch remote = manifest.epochs.at(offset);
      if (local != remote && local != kNoLeaderEpoch && remote != kNoLeaderEpoch) end = offset;
    }
  }
  return end;
}

}  // namespace

bool is_behind(const LocalHistory& log, const Manifest& manifest) {
  // As in replication, the history whose last record has the later epoch prevails.
  const LeaderEpoch last_tiered = manifest.segments.empty() ? manifest.leader_epoch : manifest.epochs.latest();
  const bool has_newer_records = log.end > log.start && log.epochs.at(log.end.prev()) > last_tiered;
  return log.end < manifest.end() && !has_newer_records;
}

Manifest shared_part(const LocalHistory& log, Manifest manifest) {
  manifest.truncate_to(first_difference(log, manifest));
  // Nothing shows that the local records are the ones that were deleted, so they stay.
  if (manifest.segments.empty()) manifest.start = std::clamp(manifest.start, log.start, log.local_start);
  return manifest;
}

std::vector<storage::SegmentSummary> all_segments(const Manifest& manifest, Offset start,
                                                  std::span<const storage::SegmentSummary> local) {
  std::vector<storage::SegmentSummary> all;
  for (const RemoteSegment& segment : std::span(manifest.segments).subspan(manifest.index_of(start)))
    all.push_back({segment.base, segment.end, segment.bytes, segment.largest_timestamp});
  const Offset end = all.empty() ? Offset(0) : manifest.end();
  for (const storage::SegmentSummary& segment : local) {
    if (segment.next_offset <= end && &segment != &local.back()) continue;
    all.push_back(segment);
    // Replicas roll at different offsets, so a former leader may have uploaded a part.
    if (segment.base_offset < end) all.back().size_bytes = 0;
  }
  return all;
}

}  // namespace weir::tier
