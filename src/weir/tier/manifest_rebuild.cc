#include "weir/tier/manifest_rebuild.h"

#include <algorithm>
#include <functional>
#include <map>

namespace weir::tier {
namespace {

using SegmentsByBase = std::map<Offset, FoundSegment>;

SegmentsByBase without_overlaps(std::vector<FoundSegment> found) {
  // An intact object with the same records is better than a corrupt one.
  std::ranges::sort(found, std::greater(),
                    [](const FoundSegment& one) { return std::pair(one.segment.end != kNoOffset, one.segment.term); });
  SegmentsByBase chosen;
  for (FoundSegment& one : found) {
    const Offset base = one.segment.base;
    const auto next = chosen.lower_bound(base);
    if (next != chosen.end() && next->first < std::max(one.segment.end, base.next())) continue;
    if (next != chosen.begin() && std::prev(next)->second.segment.end > base) continue;
    chosen.emplace(base, std::move(one));
  }
  return chosen;
}

}  // namespace

RebuiltManifest rebuild_manifest(Manifest manifest, std::vector<FoundSegment> found, runtime::Random& random) {
  for (const FoundSegment& one : found) manifest.term = std::max(manifest.term, one.segment.term);
  const SegmentsByBase chosen = without_overlaps(std::move(found));
  RebuiltManifest rebuilt;
  if (manifest.segments.empty() && !chosen.empty()) manifest.start = chosen.begin()->first;
  for (const auto& [base, one] : chosen) {
    const auto& epochs = one.epochs.entries();
    if (one.segment.end == kNoOffset || (!epochs.empty() && epochs.front().leader_epoch < manifest.epochs.latest())) continue;
    while (manifest.end() < base) {
      // A corrupt object keeps its name, so that it is not deleted as an orphan.
      const auto known = chosen.find(manifest.end());
      const bool is_corrupt = known != chosen.end() && known->second.segment.end == kNoOffset;
      RemoteSegment lost =
          is_corrupt ? known->second.segment : RemoteSegment{.base = manifest.end(), .end = base, .random = random.word()};
      lost.end = chosen.upper_bound(lost.base)->first;
      lost.footer_bytes = 1;
      lost.largest_timestamp = one.segment.largest_timestamp;
      manifest.append(lost, {});
      rebuilt.lost.push_back(lost);
    }
    manifest.append(one.segment, one.epochs);
  }
  manifest.leader_epoch = std::max(manifest.leader_epoch, manifest.epochs.latest());
  rebuilt.manifest = std::move(manifest);
  return rebuilt;
}

}  // namespace weir::tier
