#include "weir/node/options.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace weir::node {

std::string kafka_addresses(const NodeOptions& options) {
  std::string addresses;
  for (size_t i = 0; i < options.advertised.size(); ++i) {
    if (options.server.listeners[i].serves_controller || options.server.listeners[i].is_of_owner) continue;
    addresses += (addresses.empty() ? "" : ", ") + options.advertised[i].text();
  }
  return addresses;
}

void name_listeners(NodeOptions& options) {
  std::string listeners;
  std::string advertised;
  for (size_t i = 0; i < options.advertised.size(); ++i) {
    const server::ListenerOptions& listener = options.server.listeners[i];
    if (listener.is_of_owner) continue;
    const std::string_view between = listeners.empty() ? "" : ",";
    listeners += fmt::format("{}{}://{}", between, listener.name, listener.bind.text());
    advertised += fmt::format("{}{}://{}", between, listener.name, options.advertised[i].text());
  }
  options.static_config["listeners"] = listeners;
  options.static_config["advertised.listeners"] = advertised;
}

runtime::Endpoint address_for_clients(const NodeOptions& options) {
  const auto& listeners = options.server.listeners;
  const auto first = std::ranges::find_if(
      listeners, [&](const server::ListenerOptions& one) { return !one.is_of_owner && one.serves_controller != options.is_broker; });
  return options.advertised.at(static_cast<size_t>(first - listeners.begin()));
}

NodeOptions node_options(std::vector<std::string> log_dirs, BrokerId id, runtime::Endpoint broker, runtime::Endpoint controller) {
  NodeOptions options;
  options.server.node_id = id;
  options.server.listeners = {{"PLAINTEXT", broker, false}, {"CONTROLLER", controller, true}};
  options.advertised = {broker, controller};
  options.static_config = {
      {"node.id", fmt::format("{}", id)},
      {"process.roles", "broker,controller"},
      {"controller.listener.names", "CONTROLLER"},
      {"listeners", fmt::format("PLAINTEXT://{},CONTROLLER://{}", broker.text(), controller.text())},
      {"log.dirs", fmt::format("{}", fmt::join(log_dirs, ","))},
  };
  options.logs.dirs = std::move(log_dirs);
  options.logs.node_id = id;
  return options;
}

}  // namespace weir::node
