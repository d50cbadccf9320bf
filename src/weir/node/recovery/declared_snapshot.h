// The component that records the recovery of a node whose directories `weir recovery begin` has declared to be a snapshot.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - A partition forks at the end of the original's last leader epoch. The first start begins a new epoch, so clients may write
//   before the record exists.
// - The marker is removed only after the record is in the image, so an interrupted start is repeated.
#pragma once

#include <memory>

#include "weir/node/component.h"
#include "weir/node/node_context.h"

namespace weir::node {

class Broker;

// True from before any component is opened until the record of the recovery is in the node's metadata image.
bool has_declared_snapshot(const NodeContext& context);

// Add it after the broker.
std::unique_ptr<Component> make_snapshot_recorder(NodeContext& context, const Broker& broker);

}  // namespace weir::node
