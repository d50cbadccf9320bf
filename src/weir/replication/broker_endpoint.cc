#include "weir/replication/broker_endpoint.h"

#include <algorithm>
#include <string_view>

#include "weir/base/text.h"

namespace weir::replication {
namespace {

// The list is comma-separated, as in Kafka.
bool is_listed(std::string_view list, std::string_view name) {
  for (size_t at = 0; at <= list.size();) {
    const size_t comma = std::min(list.find(',', at), list.size());
    if (trim(list.substr(at, comma - at), " ") == name) return true;
    at = comma + 1;
  }
  return false;
}

std::string_view option(const metadata::StaticConfig& config, std::string_view name) {
  const auto found = config.find(name);
  return found == config.end() ? std::string_view() : std::string_view(found->second);
}

}  // namespace

std::optional<runtime::Endpoint> broker_endpoint(const metadata::StaticConfig& config, const metadata::MetadataImage& image,
                                                 BrokerId id) {
  const metadata::Broker* broker = image.broker(id);
  if (broker == nullptr) return std::nullopt;
  const std::string_view wanted = option(config, "inter.broker.listener.name");
  const std::string_view of_controllers = option(config, "controller.listener.names");
  for (const metadata::Endpoint& endpoint : broker->endpoints) {
    const bool fits = wanted.empty() ? !is_listed(of_controllers, endpoint.listener) : endpoint.listener == wanted;
    if (fits) return runtime::Endpoint{endpoint.host, endpoint.port};
  }
  return std::nullopt;
}

}  // namespace weir::replication
