// The component that runs mirrors on a broker, and forwards their commands to the coordinator. It has no task until the first
// mirror is created.
//
// Shard: the broker shard.
#pragma once

#include <memory>

#include "weir/node/component.h"
#include "weir/node/node_context.h"

namespace weir::node {

class Broker;

std::unique_ptr<Component> make_mirror_service(NodeContext& context, const Broker& broker);

}  // namespace weir::node
