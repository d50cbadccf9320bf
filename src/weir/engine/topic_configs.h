// Reads the options of a topic.
#pragma once

#include "weir/client/admin.h"

namespace weir::engine {

inline constexpr std::string_view kReadOnlyOption = "weir.read.only";  // Apache Kafka lacks it

struct TopicConfigs {
  // Empty if the topic has no such option.
  std::string value(std::string_view name) const;
  bool is_compacted() const { return value("cleanup.policy").contains("compact"); }
  bool is_read_only() const { return value(kReadOnlyOption) == "true"; }
  bool has_unlimited_retention() const { return value("retention.ms") == "-1" && value("retention.bytes") == "-1"; }
  bool deletes_records() const { return value("cleanup.policy").contains("delete") && !has_unlimited_retention(); }

  std::vector<client::ConfigEntry> entries;
};

Task<Result<TopicConfigs>> read_topic_configs(client::Cluster* cluster, std::string topic, client::Patience patience);

}  // namespace weir::engine
