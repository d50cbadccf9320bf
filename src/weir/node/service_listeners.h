// Derives the HTTP and PostgreSQL listeners from the configuration: their addresses, TLS and authentication.
//
// - They require authentication if any Kafka listener does.
// - A listener that requires authentication and is reachable from other machines uses TLS. A scheme in weir.http.listener
//   (https:// or http://) overrides this.
#pragma once

#include "weir/node/listeners.h"

namespace weir::node {

struct ServiceListeners {
  std::optional<HttpOptions> http;
  std::optional<HttpOptions> postgres;
  DoorSecurity security;
  std::vector<std::string> warnings;
};

ServiceListeners read_service_listeners(const Settings& settings, const ConfigInput& input, const ChosenListeners& listeners,
                                        Problems& problems);

}  // namespace weir::node
