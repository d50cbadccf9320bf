#include "weir/node/node_cleaner_config.h"

#include <algorithm>
#include <cstdlib>

#include "weir/metadata/membership.h"
#include "weir/metadata/topic_config.h"
#include "weir/replication/partition_config.h"

namespace weir::node {
namespace {

// Bounds that apply whatever the configuration.
constexpr int64_t kKeyBytesMin = 1 << 20;
constexpr int64_t kBufferBytesMin = 64 << 10;
constexpr double kLoadMin = 0.1;
constexpr double kLoadMax = 0.95;

double real_of(const metadata::ConfigContext& context, std::string_view name) {
  return std::strtod(metadata::effective_broker_value(context, name).value_or("0").c_str(), nullptr);
}

}  // namespace

bool NodeCleanerConfig::is_enabled() const {
  const metadata::ImageRef image = controller_.metadata().image();
  const metadata::ConfigContext context{*image, options_.static_config, options_.server.node_id};
  return metadata::effective_broker_number(context, "log.cleaner.enable") != 0;
}

storage::CleanerOptions NodeCleanerConfig::options() const {
  const metadata::ImageRef image = controller_.metadata().image();
  const metadata::ConfigContext context{*image, options_.static_config, options_.server.node_id};
  storage::CleanerOptions result;
  result.pause = storage::duration_of_ms(metadata::effective_broker_number(context, "log.cleaner.backoff.ms"));
  result.io_bytes_per_second_max = std::max(1.0, real_of(context, "log.cleaner.io.max.bytes.per.second"));
  result.pass.key_load = std::clamp(real_of(context, "log.cleaner.io.buffer.load.factor"), kLoadMin, kLoadMax);
  // Kafka's default buffer sizes are larger than necessary here, so only explicit values are used.
  if (const auto bytes = metadata::broker_number_set(context, "log.cleaner.dedupe.buffer.size"))
    result.pass.key_bytes_max = static_cast<size_t>(std::max(*bytes, kKeyBytesMin));
  if (const auto bytes = metadata::broker_number_set(context, "log.cleaner.io.buffer.size"))
    result.pass.buffer_bytes = static_cast<size_t>(std::max(*bytes / 2, kBufferBytesMin));
  return result;
}

std::optional<storage::CleaningRules> NodeCleanerConfig::rules_of(std::string_view topic) const {
  const metadata::ImageRef image = controller_.metadata().image();
  const metadata::Topic* const found = image->topic(topic);
  if (found == nullptr) return std::nullopt;
  const metadata::ConfigContext context{*image, options_.static_config, options_.server.node_id};
  // Fast path: most topics are not compacted, and they are checked repeatedly.
  const metadata::ConfigMap& overrides = image->topic_config(topic);
  const metadata::ConfigOption& policy = *metadata::find_option(metadata::ConfigScope::kTopic, "cleanup.policy");
  if (!metadata::effective_topic_value(context, overrides, policy).value_or("").contains("compact")) return std::nullopt;
  // The policy can come from this node's file. Without its tombstones, a key's tiered values would count again.
  if (metadata::effective_topic_number(context, overrides, "remote.storage.enable") != 0) return std::nullopt;
  return replication::partition_config(context, *found).cleaning;
}

bool NodeCleanerConfig::are_replicas_in_sync(const storage::TopicPartition& partition) const {
  const metadata::ImageRef image = controller_.metadata().image();
  const metadata::Topic* const topic = image->topic(std::string_view(partition.topic));
  const metadata::Partition* const state = topic == nullptr ? nullptr : topic->partition(partition.partition);
  if (state == nullptr || state->isr.size() < state->replicas.size()) return false;
  // Without a session, the ISR may have shrunk although the image does not show it.
  return state->replicas.size() == 1 || (membership_ != nullptr && membership_->has_session());
}

}  // namespace weir::node
