// Selects this node's inter-broker listener, by the same rule that replication/broker_endpoint.h applies to other brokers. The
// node's internal clients connect as brokers do, so they request the addresses of this listener.
#pragma once

#include <algorithm>

#include "weir/node/options.h"

namespace weir::node {

inline size_t inter_broker_listener(const std::vector<server::ListenerOptions>& listeners, const metadata::StaticConfig& config) {
  const auto named = config.find("inter.broker.listener.name");
  const auto chosen =
      named == config.end() ? listeners.end() : std::ranges::find(listeners, named->second, &server::ListenerOptions::name);
  const auto first = std::ranges::find(listeners, false, &server::ListenerOptions::serves_controller);
  if (first == listeners.end()) return 0;  // a dedicated controller
  return static_cast<size_t>((chosen != listeners.end() ? chosen : first) - listeners.begin());
}

inline const runtime::Endpoint& inter_broker_address(const NodeOptions& options) {
  return options.advertised.at(inter_broker_listener(options.server.listeners, options.static_config));
}

}  // namespace weir::node
