// The doors beside Kafka's, HTTP and SQL: where they are, and whether they speak TLS and ask who comes.
//
//   where Kafka's listeners ask somebody, these ask everybody
//   a door that asks and that other machines reach speaks TLS; weir.http.listener=https://... or http://... says so itself
#pragma once

#include "weir/node/listeners.h"

namespace weir::node {

struct ServiceListeners {
  std::optional<HttpOptions> http;
  std::optional<HttpOptions> postgres;
  DoorSecurity security;
  std::vector<std::string> warnings;
};

ServiceListeners choose_service_listeners(const Settings& settings, const ConfigInput& input, const ChosenListeners& listeners,
                                          Problems& problems);

}  // namespace weir::node
