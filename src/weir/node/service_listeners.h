// Derives the HTTP, PostgreSQL, schema registry, MQTT and endpoint listeners from the configuration: addresses, TLS and
// authentication.
//
// - They require authentication if any Kafka listener does. Otherwise, other machines need the access token for HTTP and SQL.
// - A listener that requires authentication and is reachable from other machines uses TLS. A scheme in its address, such as
//   https:// or http://, overrides this.
#pragma once

#include "weir/node/listeners.h"

namespace weir::node {

struct ServiceListeners {
  std::optional<HttpOptions> http;
  std::optional<HttpOptions> postgres;
  std::optional<HttpOptions> registry;
  std::optional<HttpOptions> mqtt;
  std::optional<EndpointOptions> endpoints;
  DoorSecurity security;
  std::vector<std::string> warnings;
};

ServiceListeners read_service_listeners(const Settings& settings, const ConfigInput& input, const ChosenListeners& listeners,
                                        Problems& problems);

}  // namespace weir::node
