// How this node registers as a broker, and how a new one takes an id that nobody has.
#pragma once

#include "weir/node/join/join.h"
#include "weir/node/node_context.h"
#include "weir/protocol/broker_registration.h"

namespace weir::node {

void use_id(NodeOptions& options, BrokerId id);

// `previous_epoch` is that of a life of this broker that ended well, -1 when it may have lost records.
protocol::BrokerRegistrationRequest registration(const NodeContext& context, std::vector<Uuid> log_dirs, int64_t previous_epoch);

// Registers a node that has no directory yet with the controllers of `cluster`: with the id that somebody chose for it, else with
// the first free one, which it takes into its options. Two nodes that join at the same moment get two ids.
// Errors: kDuplicateBrokerRegistration (the chosen id is taken), those of the controller, kCancelled.
runtime::Task<Result<void>> register_new_node(NodeContext& context, DiscoveredCluster& cluster, std::vector<Uuid> log_dirs);

}  // namespace weir::node
