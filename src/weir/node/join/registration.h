// Builds this node's broker registration, and obtains an unused node ID for a new node.
#pragma once

#include "weir/node/join/join.h"
#include "weir/node/node_context.h"
#include "weir/protocol/broker_registration.h"

namespace weir::node {

void set_node_id(NodeOptions& options, BrokerId id);

// `previous_epoch` is the broker epoch of the last clean shutdown, or -1 if records may have been lost.
protocol::BrokerRegistrationRequest registration(const NodeContext& context, std::vector<Uuid> log_dirs, int64_t previous_epoch);

// Registers a node that is not formatted yet with the controllers of `cluster`. It uses the configured ID, or else the first free
// one, which it stores in the node's options. Nodes that join concurrently get different IDs.
//
// Errors: kDuplicateBrokerRegistration (the configured ID is in use), the controller's errors, kCancelled.
runtime::Task<Result<void>> register_new_node(NodeContext& context, DiscoveredCluster& cluster, std::vector<Uuid> log_dirs);

}  // namespace weir::node
