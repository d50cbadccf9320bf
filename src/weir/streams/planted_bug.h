// Deliberate bugs in jobs, which the simulator must detect (docs/internals/simulator.md). No configuration can set them.
#pragma once

#include <cstdint>

namespace weir::streams {

enum class PlantedBug : uint8_t {
  kNone,
  kPositionBeforeState,
  kSendBeforeSync,
  kSilenceMovesWatermark,
  kNoBarrier,
  kBarrierAtStableOffset,
  kPublishHeldEpochs,
  kCutBeforeGap,
  kViewsWithoutCuts,
  kNoDeleteRepair,
  // In takeover/, which weir_replay must detect.
  kReopenedWindow,
  kSwappedAccumulators,
  kLostOutbox,
  kEmptyTakeover,
};

}  // namespace weir::streams
