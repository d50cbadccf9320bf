#include "weir/balance/round.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/balance/survey.h"
#include "weir/balance/throttle.h"
#include "weir/base/balance_state.h"

namespace weir::balance {
namespace {

using metadata::ConfigResource;
using metadata::ConfigResourceType;
using metadata::MetadataImage;

constexpr std::string_view kMinInsync = "min.insync.replicas";

// Sets an option for the duration of a round, or removes it, unless it has an operator's value.
void set_temporarily(const MetadataImage& image, const ConfigResource& resource, std::string_view option,
                     const std::optional<std::string>& value, ConfigEdits& edits) {
  const auto stored = [](const std::string* found) { return found == nullptr ? std::nullopt : std::optional(*found); };
  const std::string key = temporary_value_key(resource.name, option);
  const std::optional<std::string> own = stored(cluster_config(image).find(key));
  const std::optional<std::string> current = stored(image.config(resource).find(option));
  const bool is_of_operator = current && current != own;
  if (!is_of_operator && current != value) edits.set(resource, option, value);
  if (const auto wanted = is_of_operator ? std::nullopt : value; wanted != own) edits.set_cluster_wide(key, wanted);
}

// The rates are cluster-wide, so the rate of a single broker takes precedence.
void set_rates(const MetadataImage& image, const std::optional<std::string>& rate, ConfigEdits& edits) {
  for (const std::string_view option : kRateOptions)
    set_temporarily(image, {ConfigResourceType::kBroker, ""}, option, rate, edits);
}

void set_throttled(const MetadataImage& image, const std::string& topic, const ThrottledReplicas& replicas, ConfigEdits& edits) {
  std::vector<client::ConfigEntry> entries;
  for (const auto& [name, value] : image.topic_config(topic))
    entries.push_back({.name = name, .value = value, .source = client::ConfigSource::kTopic});
  for (client::ConfigChange& change : topic_throttle_changes(entries, replicas, ThrottleOwner::kController))
    edits.set({ConfigResourceType::kTopic, topic}, change.name, std::move(change.value));
}

// When the third broker joins, topics with two replicas get min.insync.replicas=1, which is too low for three.
void remove_override_of_pair(const MetadataImage& image, const std::string& name, ConfigEdits& edits) {
  const metadata::Topic* const topic = image.topic(std::string_view(name));
  const std::string* const value = image.topic_config(name).find(kMinInsync);
  if (topic == nullptr || value == nullptr || *value != "1") return;
  if (std::ranges::all_of(topic->partitions, [](const auto& entry) { return entry.value->replicas.size() > 2; }))
    edits.set({ConfigResourceType::kTopic, name}, kMinInsync, std::nullopt);
}

}  // namespace

bool ConfigEdits::are_outdated(const MetadataImage& base, const MetadataImage& latest) const {
  return std::ranges::any_of(edits_, [&](const auto& edit) { return base.config(edit.first) != latest.config(edit.first); });
}

protocol::IncrementalAlterConfigsRequest ConfigEdits::request() const {
  constexpr int8_t kSet = 0;
  constexpr int8_t kDelete = 1;
  protocol::IncrementalAlterConfigsRequest request;
  for (const auto& [resource, values] : edits_) {
    auto& row = request.resources.emplace_back();
    row.resource_type = static_cast<int8_t>(resource.type);
    row.resource_name = resource.name;
    for (const auto& [key, value] : values) row.configs.push_back({key, value ? kSet : kDelete, value});
  }
  return request;
}

std::vector<Move> recorded_moves(const MetadataImage& image) {
  std::vector<Move> moves;
  for (const auto& [key, value] : cluster_config(image)) {
    if (std::optional<Move> move = Move::decode(key, value)) moves.push_back(std::move(*move));
  }
  return moves;
}

void begin_round(const metadata::ConfigContext& config, const std::vector<Move>& moves, ConfigEdits& edits) {
  std::vector<client::Placement> sources;
  std::vector<client::Placement> targets;
  std::map<std::string, size_t> fewest_replicas;
  for (const Move& move : moves) {
    edits.set_cluster_wide(move.key(), move.encode());
    sources.push_back({move.target.topic, move.target.partition, move.source});
    targets.push_back(move.target);
    size_t& fewest = fewest_replicas.try_emplace(move.target.topic, SIZE_MAX).first->second;
    fewest = std::min(fewest, move.source.size());
  }
  const ThrottleScope scope = throttle_scope(sources, {}, targets);
  for (const auto& [topic, replicas] : scope.topics) {
    set_throttled(config.image, topic, replicas, edits);
    const auto fewest = static_cast<int64_t>(fewest_replicas.at(topic));
    if (fewest < effective_topic_number(config, config.image.topic_config(topic), kMinInsync))
      set_temporarily(config.image, {ConfigResourceType::kTopic, topic}, kMinInsync, fmt::to_string(fewest), edits);
  }
  if (!scope.topics.empty()) update_round(config, edits);
}

void update_round(const metadata::ConfigContext& config, ConfigEdits& edits) {
  set_rates(config.image, fmt::to_string(effective_broker_number(config, "weir.balance.throttle.bytes")), edits);
}

// `moves` may be those of only some topics.
void end_round(const MetadataImage& image, const std::vector<Move>& moves, ConfigEdits& edits) {
  std::map<std::string, bool> was_pair;  // by topic
  for (const Move& move : moves) {
    edits.set_cluster_wide(move.key(), std::nullopt);
    was_pair[move.target.topic] |= move.source.size() == 2 && move.target.replicas.size() > 2;
  }
  for (const auto& [topic, has_grown] : was_pair) {
    set_throttled(image, topic, {}, edits);
    set_temporarily(image, {ConfigResourceType::kTopic, topic}, kMinInsync, std::nullopt, edits);
    if (has_grown) remove_override_of_pair(image, topic, edits);
  }
  if (moves.size() == recorded_moves(image).size()) set_rates(image, std::nullopt, edits);
}

}  // namespace weir::balance
