// The node's MQTT listener. It gives the MQTT server the node's TLS, users, ACLs, quotas and audit log.
//
// Owner: Node.
//
// Shard: runs on the broker shard.
#pragma once

#include <memory>

#include "weir/node/component.h"

namespace weir::node {

class Broker;
struct NodeContext;
struct ServiceSecurity;

// Requires `context.options.mqtt`. The arguments outlive the component.
std::unique_ptr<Component> make_mqtt_service(NodeContext& context, const Broker& broker, const ServiceSecurity& security);

}  // namespace weir::node
