// The component that replaces the object `cluster` in tiered storage, and removes the objects of deleted topics. It is active on
// the active controller, or if that is not a live broker, on the live broker with the lowest ID
// (docs/decisions/0102-tier-restore.md).
//
// Shard: the broker shard.
//
// Invariants:
// - The metadata offset of the stored object never decreases, so two active nodes do no harm. The exception is the
//   first write of a snapshot after weir recovery finish.
// - Objects are removed only after a successful write has marked their topic as deleted.
#pragma once

#include <memory>

#include "weir/node/component.h"
#include "weir/node/node_context.h"

namespace weir::node {

class Broker;

std::unique_ptr<Component> make_cluster_saver(NodeContext& context, const Broker& broker);

}  // namespace weir::node
