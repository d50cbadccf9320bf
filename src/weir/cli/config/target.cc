#include "weir/cli/config/target.h"

namespace weir::cli {

client::Resource ConfigTarget::resource() const {
  constexpr auto kClientMetrics = static_cast<client::ResourceType>(16);  // Kafka's CLIENT_METRICS resource type
  if (type == "topic") return {client::ResourceType::kTopic, name};
  if (type == "client-metrics") return {kClientMetrics, name};
  return {type == "group" ? client::ResourceType::kGroup : client::ResourceType::kBroker, name};
}

void declare_target(OptionList& options, ConfigTarget& into) {
  options.one_of("type", into.type, {"topic", "broker", "group", "client-metrics"}).required();
  options.text("name", into.name).required();
}

}  // namespace weir::cli
