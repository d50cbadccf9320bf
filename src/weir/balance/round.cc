#include "weir/balance/round.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/balance/survey.h"
#include "weir/balance/throttle.h"
#include "weir/protocol/weir/balance_state.h"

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
  if (std::ranges::all_of(topic->partitions, [](const auto& entry) {
        return entry.value->replicas.size() - entry.value->adding_replicas.size() > 2;
      }))
    edits.set({ConfigResourceType::kTopic, name}, kMinInsync, std::nullopt);
}

// Gives the topics of `changed` the options that the `active` moves need. Returns whether any of those copies data.
bool set_topic_options(const metadata::ConfigContext& config, const std::vector<Move>& changed, const std::vector<Move>& active,
                       ConfigEdits& edits) {
  std::vector<client::Placement> sources;
  std::vector<client::Placement> targets;
  std::map<std::string, int64_t> fewest_replicas;
  for (const Move& move : active) {
    sources.push_back({move.target.topic, move.target.partition, move.source});
    targets.push_back(move.target);
    int64_t& fewest = fewest_replicas.try_emplace(move.target.topic, INT64_MAX).first->second;
    fewest = std::min<int64_t>(fewest, std::ssize(move.source));
  }
  const ThrottleScope scope = throttle_scope(sources, {}, targets);
  const int64_t default_min_insync = effective_topic_number(config, metadata::ConfigMap(), kMinInsync);
  std::set<std::string> topics;
  for (const Move& move : changed) topics.insert(move.target.topic);
  for (const std::string& topic : topics) {
    const bool is_copied = scope.topics.contains(topic);
    set_throttled(config.image, topic, is_copied ? scope.topics.at(topic) : ThrottledReplicas(), edits);
    std::optional<std::string> min_insync;
    if (is_copied && fewest_replicas.at(topic) < default_min_insync) min_insync = fmt::to_string(fewest_replicas.at(topic));
    set_temporarily(config.image, {ConfigResourceType::kTopic, topic}, kMinInsync, min_insync, edits);
  }
  return !scope.topics.empty();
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
  std::vector<Move> active = recorded_moves(config.image);
  active.insert(active.end(), moves.begin(), moves.end());
  for (const Move& move : moves) edits.set_cluster_wide(move.key(), move.encode());
  if (set_topic_options(config, moves, active, edits)) update_round(config, edits);
}

void update_round(const metadata::ConfigContext& config, ConfigEdits& edits) {
  set_rates(config.image, fmt::to_string(effective_broker_number(config, "weir.balance.throttle.bytes")), edits);
}

void end_round(const metadata::ConfigContext& config, const std::vector<Move>& moves, ConfigEdits& edits) {
  std::set<std::string> keys;
  std::set<std::string> former_pairs;  // topics
  for (const Move& move : moves) {
    keys.insert(move.key());
    edits.set_cluster_wide(move.key(), std::nullopt);
    if (move.source.size() == 2 && move.target.replicas.size() > 2) former_pairs.insert(move.target.topic);
  }
  std::vector<Move> active = recorded_moves(config.image);
  std::erase_if(active, [&](const Move& move) { return keys.contains(move.key()); });
  set_topic_options(config, moves, active, edits);
  for (const std::string& topic : former_pairs) remove_override_of_pair(config.image, topic, edits);
  if (active.empty()) set_rates(config.image, std::nullopt, edits);
}

}  // namespace weir::balance
