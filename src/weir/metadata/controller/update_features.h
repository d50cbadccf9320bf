// UpdateFeatures: upgrades or downgrades finalized feature levels. KIP-584, 778.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/protocol/update_features.h"

namespace weir::metadata {

// The updates are atomic: the first invalid one fails the request with kInvalidUpdateVersion. The causes are a level that some
// node does not support, a downgrade that was not requested as one or would lose records, a missing dependency, and any update of
// kraft.version, which the quorum upgrades itself. The per-feature results exist only in versions 0 and 1; omit them from version
// 2.
Result<Decision<protocol::UpdateFeaturesResponse>> update_features(const ControllerContext& context,
                                                                   const protocol::UpdateFeaturesRequest& request);

}  // namespace weir::metadata
