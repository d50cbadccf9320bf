// Decides the changes of the mirror state. Each is atomic and can be repeated.
//
// Invariants:
// - A read-only topic exists, and so does its mirror.
// - A change of a topic's phase gives all its partitions one leader epoch that is higher than any they have had.
// - A request that is based on an earlier phase, or on a deleted mirror, changes nothing.
#pragma once

#include "weir/metadata/controller/decision.h"
#include "weir/metadata/mirror_change.h"
#include "weir/protocol/incremental_alter_configs.h"

namespace weir::metadata {

// Errors: kResourceNotFound, kDuplicateResource, kInvalidUpdateVersion (outdated), kPolicyViolation, kInvalidRequest, and those
// of creating topics and ACLs.
Result<std::vector<MetadataRecord>> decide_mirror_change(const ControllerContext& context, const MirrorChange& change);

// Each resource is a MirrorChange. The response omits the last ones if the batch is full. The message of a success is the
// metadata offset from which it is visible.
Decision<protocol::IncrementalAlterConfigsResponse> change_mirrors(const ControllerContext& context,
                                                                   const protocol::IncrementalAlterConfigsRequest& request);

}  // namespace weir::metadata
