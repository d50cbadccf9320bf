#include "weir/engine/topic_configs.h"

#include <algorithm>

namespace weir::engine {

std::string TopicConfigs::value(std::string_view name) const {
  const auto found = std::ranges::find(entries, name, &client::ConfigEntry::name);
  return found == entries.end() ? "" : found->value.value_or("");
}

Task<Result<TopicConfigs>> read_topic_configs(client::Cluster* cluster, std::string topic, client::Patience patience) {
  client::Admin admin(*cluster);
  const client::Resource resource{client::ResourceType::kTopic, std::move(topic)};
  WEIR_CO_TRY(std::vector<client::ConfigEntry> entries, co_await admin.describe_configs(resource, patience));
  co_return TopicConfigs{std::move(entries)};
}

}  // namespace weir::engine
