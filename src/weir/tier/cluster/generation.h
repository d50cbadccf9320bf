// Each restore begins a new range of metadata offsets. All nodes therefore know the generation of their cluster, and no request
// can change it. The upper half of a range belongs to read-only restores.
#pragma once

#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::tier {

inline constexpr int64_t kOffsetsPerGeneration = 1'000'000'000'000;

inline int64_t generation_of(Offset metadata) { return metadata.value() / kOffsetsPerGeneration; }
inline bool is_read_only_restore(Offset metadata) {
  return metadata.value() % kOffsetsPerGeneration >= kOffsetsPerGeneration / 2;
}
inline Offset start_of_generation(int64_t generation, bool is_read_only) {
  return Offset(generation * kOffsetsPerGeneration + (is_read_only ? kOffsetsPerGeneration / 2 : 0));
}

inline Error superseded_by_restore() {
  return {ErrorCode::kFencedLeaderEpoch, "weir tier restore has given the objects to another cluster; stop this cluster"};
}

}  // namespace weir::tier
