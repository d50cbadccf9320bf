// UpdateFeatures: upgrades or downgrades finalized feature levels. KIP-584, 778.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/update_features.h"

namespace weir::metadata {

// What the quorum knows and the metadata image does not.
struct QuorumFacts {
  std::vector<BrokerId> voters;
  int16_t kraft_version = 0;
};

// The updates are atomic: the first invalid one fails the request with kInvalidUpdateVersion. An update is invalid if a node does
// not support the level, if it is a downgrade that was not explicitly requested or would lose records, if a dependency is
// missing, or if it changes kraft.version, which the quorum upgrades itself. The per-feature results exist only in versions 0 and
// 1; the caller must omit them from a version 2 response.
Result<Decision<protocol::UpdateFeaturesResponse>> update_features(const ControllerContext& context,
                                                                   const protocol::UpdateFeaturesRequest& request,
                                                                   const QuorumFacts& quorum = {});

}  // namespace weir::metadata
