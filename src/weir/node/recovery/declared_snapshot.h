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

#include "weir/metadata/image.h"
#include "weir/node/component.h"
#include "weir/node/node_context.h"

namespace weir::node {

class Broker;

// Whether the node has a marker whose recovery is not in `image`. A marker outlives that if the node stops before removing it.
bool has_unrecorded_snapshot(const NodeContext& context, const metadata::MetadataImage& image);

// Add it after the broker.
std::unique_ptr<Component> make_snapshot_recorder(NodeContext& context, const Broker& broker);

}  // namespace weir::node
