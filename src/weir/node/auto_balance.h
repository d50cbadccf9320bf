// The component for weir.balance.auto. On a broker it reports the disk usage, and on the active controller it executes the steps
// of balance/balancer.h. It has no task until balancing is first enabled.
//
// Shard: the broker shard. Steps are computed on an offload thread, because a plan reads every partition.
#pragma once

#include <memory>

#include "weir/node/controller.h"

namespace weir::node {

std::unique_ptr<Component> make_auto_balance(NodeContext& context, const Directories& directories, const Controller& controller);

}  // namespace weir::node
