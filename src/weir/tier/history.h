// Compares a replica's log with a manifest, and applies retention across both. Does no I/O.
#pragma once

#include <span>
#include <vector>

#include "weir/storage/retention.h"
#include "weir/tier/manifest.h"

namespace weir::tier {

struct LocalHistory {
  Offset start;
  Offset local_start;
  Offset end;
  const storage::LeaderEpochCache& epochs;
};

// Whether the manifest has further records, and the log has no newer ones. The log can then restart at the manifest's end.
bool is_behind(const LocalHistory& log, const Manifest& manifest);

// The manifest without the segments that end after the log, or that have other records because of an unclean election.
Manifest shared_part(const LocalHistory& log, Manifest manifest);

// The segments to which retention.ms and retention.bytes apply: those of the manifest from `start` on, then the local ones above
// its end. No byte is counted twice.
std::vector<storage::SegmentSummary> all_segments(const Manifest& manifest, Offset start,
                                                  std::span<const storage::SegmentSummary> local);

}  // namespace weir::tier
