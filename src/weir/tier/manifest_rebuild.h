// Chooses the segment objects of a partition's history, and lists them in a manifest. Does no I/O.
#pragma once

#include "weir/runtime/random.h"
#include "weir/tier/manifest.h"

namespace weir::tier {

struct FoundSegment {
  RemoteSegment segment;  // its end is kNoOffset if its footer is corrupt
  storage::LeaderEpochCache epochs = {};
};

struct RebuiltManifest {
  Manifest manifest;
  std::vector<RemoteSegment> lost = {};  // the segments of `manifest` that stand for missing and corrupt objects
};

// Continues `manifest`, which may be empty. Of objects that overlap, the one with the highest term prevails. An object with an
// earlier leader epoch than its predecessor was replaced in an unclean election.
RebuiltManifest rebuild_manifest(Manifest manifest, std::vector<FoundSegment> found, runtime::Random& random);

}  // namespace weir::tier
