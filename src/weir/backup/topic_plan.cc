#include "weir/backup/topic_plan.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/base/amounts.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/weir_topics.h"

namespace weir::backup {
namespace {

constexpr size_t kNamedTopicsMax = 10;
constexpr std::string_view kUnlimitedMs = "9223372036854775807";

// These decide which records are kept or accepted, and every supported release of Kafka has them.
constexpr std::string_view kRequiredOptions[] = {
    "cleanup.policy",         "delete.retention.ms",   "max.compaction.lag.ms", "max.message.bytes",
    "message.timestamp.type", "min.compaction.lag.ms", "retention.bytes",       "retention.ms"};
// Kafka 3.6 added the first two, and 4.0 removed the third.
constexpr std::string_view kTimestampLimits[] = {"message.timestamp.after.max.ms", "message.timestamp.before.max.ms",
                                                 "message.timestamp.difference.max.ms"};
// The durability policy, whose defaults are the target's decision.
constexpr std::string_view kDurabilityOptions[] = {"flush.messages", "flush.ms", "min.insync.replicas",
                                                   "unclean.leader.election.enable", "weir.flush.on.ack"};
constexpr std::string_view kThrottleOptions[] = {"follower.replication.throttled.replicas",
                                                 "leader.replication.throttled.replicas"};

struct BrokerOption {
  std::string_view topic_option;
  std::string_view name;
  int64_t unit = 1;
};
// Of the rows of a topic option, the first that a broker has applies.
constexpr BrokerOption kBrokerOptions[] = {
    {"cleanup.policy", "log.cleanup.policy"},
    {"compression.type", "compression.type"},
    {"delete.retention.ms", "log.cleaner.delete.retention.ms"},
    {"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"},
    {"max.decompressed.message.bytes", "max.decompressed.message.bytes"},
    {"max.message.bytes", "message.max.bytes"},
    {"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"},
    {"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms"},
    {"message.timestamp.type", "log.message.timestamp.type"},
    {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"},
    {"retention.bytes", "log.retention.bytes"},
    {"retention.ms", "log.retention.ms"},
    {"retention.ms", "log.retention.minutes", 60'000},
    {"retention.ms", "log.retention.hours", 3'600'000},
    {"segment.bytes", "log.segment.bytes"},
};

// Brokers report an unlimited log.retention.hours as any negative number.
std::string normalized_config(std::string_view name, const std::string& value) {
  return name.starts_with("retention.") && value.starts_with('-') ? "-1" : value;
}

// Empty if unknown.
std::set<std::string> effective_values(const TopicConfigs& overrides, const TargetDefaults& defaults, std::string_view name) {
  if (const auto found = overrides.find(name); found != overrides.end()) return {found->second};
  const auto found = defaults.find(name);
  return found == defaults.end() ? std::set<std::string>() : found->second;
}

bool is_target_default(const TargetDefaults& defaults, std::string_view name, const std::string& value) {
  const std::set<std::string> values = effective_values({}, defaults, name);
  return !values.empty() && std::ranges::all_of(values, [&](const std::string& one) {
    return normalized_config(name, one) == normalized_config(name, value);
  });
}

bool has_policy(const TopicPlan& plan, const TargetDefaults& defaults, std::string_view policy) {
  const std::set<std::string> values = effective_values(plan.restored, defaults, "cleanup.policy");
  if (values.empty()) return policy == "delete";
  return std::ranges::any_of(values, [&](const std::string& value) { return value.contains(policy); });
}

// For a backup of an earlier release, which has only the overrides.
void warn_about_defaults(const BackupTopic& topic, const TopicPlan& plan, const TargetDefaults& defaults,
                         TopicMessages& warnings) {
  constexpr std::string_view kCause = "the backup does not record the defaults of the original cluster";
  if (!plan.restored.contains("cleanup.policy") && has_policy(plan, defaults, "compact")) {
    warnings.add(topic.name, fmt::format("{}, so records are compacted under this cluster's default cleanup.policy\n"
                                         "to keep them, restore with --config TOPIC:cleanup.policy=delete",
                                         kCause));
  }
  if (!has_policy(plan, defaults, "delete")) return;
  for (const std::string_view name : {"retention.ms", "retention.bytes"}) {
    if (plan.restored.contains(name) || is_target_default(defaults, name, "-1")) continue;
    const std::set<std::string> values = effective_values({}, defaults, name);
    warnings.add(topic.name, fmt::format("{0}, so records expire under this cluster's default {1}{2}\n"
                                         "to keep them, restore with --config {1}=-1",
                                         kCause, name, values.empty() ? "" : "=" + *values.rbegin()));
  }
}

}  // namespace

void TopicMessages::add(const std::string& topic, std::string text) { topics_[std::move(text)].push_back(topic); }

std::vector<std::string> TopicMessages::lines() const {
  std::vector<std::string> lines;
  for (const auto& [text, topics] : topics_) {
    std::string names;
    for (size_t i = 0; i < std::min(topics.size(), kNamedTopicsMax); ++i)
      names += fmt::format("{}\"{}\"", i == 0 ? "" : ", ", topics[i]);
    if (topics.size() > kNamedTopicsMax) names += fmt::format(" and {} more", topics.size() - kNamedTopicsMax);
    lines.push_back(fmt::format("{} {}: {}", topics.size() == 1 ? "topic" : "topics", names, text));
  }
  return lines;
}

void apply_broker_options(const std::vector<TopicConfigs>& brokers, TargetDefaults& defaults) {
  TargetDefaults found;
  for (const TopicConfigs& broker : brokers) {
    std::string_view resolved;
    for (const BrokerOption& option : kBrokerOptions) {
      const auto value = broker.find(option.name);
      if (value == broker.end() || option.topic_option == resolved) continue;
      resolved = option.topic_option;
      found[std::string(resolved)].insert(option.unit == 1 ? value->second
                                                           : std::to_string(parse_prefix<int64_t>(value->second) * option.unit));
    }
  }
  for (auto& [name, values] : found) defaults[name] = std::move(values);
}

TopicConfigs requested_configs(const BackupTopic& topic, const TopicConfigs& all) {
  TopicConfigs configs;
  for (const auto& [name, value] : all) {
    if (name.starts_with(topic.name + ":")) configs[name.substr(topic.name.size() + 1)] = value;
    if (!name.contains(':') && !has_managed_replicas(topic.name)) configs.emplace(name, value);
  }
  // The retention of a topic that was only compacted had no effect, and must not gain one unless it is requested too.
  const std::pair<std::string, std::string> compact("cleanup.policy", "compact");
  const bool was_compacted = std::ranges::contains(topic.configs, compact) ||
                             std::ranges::contains(topic.inherited_configs.value_or(SavedConfigs()), compact);
  const auto policy = configs.find("cleanup.policy");
  if (was_compacted && policy != configs.end() && policy->second.contains("delete"))
    configs.insert({{"retention.ms", "-1"}, {"retention.bytes", "-1"}});
  return configs;
}

TopicConfigs restored_configs(const BackupTopic& topic, const TargetDefaults& defaults, const TopicConfigs& requested,
                              PlanMessages& messages) {
  TopicConfigs configs = requested;
  for (const auto& [name, value] : topic.configs) {
    if (!std::ranges::contains(kThrottleOptions, name)) {
      configs.emplace(name, value);
    } else if (!value.empty() && !requested.contains(name)) {
      messages.notes.add(topic.name,
                         fmt::format("skipped option {}, which belongs to a reassignment in the original cluster", name));
    }
  }
  if (!topic.inherited_configs) return configs;
  for (const auto& [name, value] : *topic.inherited_configs) {
    const bool is_limit = std::ranges::contains(kTimestampLimits, name) && (value != kUnlimitedMs || defaults.contains(name));
    if ((is_required_option(name) || is_limit) && !is_target_default(defaults, name, value))
      configs.emplace(name, normalized_config(name, value));
  }
  return configs;
}

TopicConfigs loading_configs(const TopicPlan& plan, const TargetDefaults& defaults, const RecordSummary& records) {
  TopicConfigs configs = plan.restored;
  configs.erase("internal.segment.bytes");
  configs.erase("weir.read.only");
  // With another value of these, a broker would delete or change records without an error.
  configs["cleanup.policy"] = "delete";
  configs["retention.ms"] = "-1";
  configs["retention.bytes"] = "-1";
  configs["message.timestamp.type"] = "CreateTime";
  // Without uploads, the local retention must equal the total retention.
  if (const auto found = configs.find("remote.log.copy.disable"); found != configs.end() && found->second == "true")
    configs["local.retention.ms"] = configs["local.retention.bytes"] = "-2";
  // The others are overridden only if necessary, because a provider may forbid that.
  const auto require = [&](std::string_view name, std::string value, auto is_sufficient) {
    const std::set<std::string> values = effective_values(configs, defaults, name);
    if (values.empty() || !std::ranges::all_of(values, is_sufficient)) configs[std::string(name)] = std::move(value);
  };
  // Recompression changes the size of a batch, and is subject to the limit on its decompressed size.
  require("compression.type", "producer", [](const std::string& value) { return value == "producer"; });
  for (const std::string_view name : kTimestampLimits) {
    if (defaults.contains("segment.ms") && !defaults.contains(name)) continue;  // the target has listed its options
    require(name, std::string(kUnlimitedMs), [](const std::string& value) { return value == kUnlimitedMs; });
  }
  if (defaults.contains("max.decompressed.message.bytes")) {
    const std::string unlimited = "2147483639";
    require("max.decompressed.message.bytes", unlimited, [&](const std::string& value) { return value == unlimited; });
  }
  const auto bytes = static_cast<int64_t>(records.batch_bytes_max);
  const auto has_room = [&](const std::string& value) { return parse_prefix<int64_t>(value) >= bytes; };
  constexpr int64_t kDefaultSegmentBytes = 1 << 30;
  require("max.message.bytes", std::to_string(bytes), has_room);
  require("segment.bytes", std::to_string(std::max(bytes, kDefaultSegmentBytes)), has_room);
  // Before 4.0, Kafka rejects every write if min.insync.replicas exceeds the replication factor.
  require("min.insync.replicas", std::to_string(required_replicas(plan, defaults)),
          [&](const std::string& value) { return parse_prefix<int64_t>(value) <= plan.replicas; });
  return configs;
}

bool is_required_option(std::string_view name) { return std::ranges::contains(kRequiredOptions, name); }

int64_t required_replicas(const TopicPlan& plan, const TargetDefaults& defaults) {
  int64_t count = 1;
  for (const std::string& value : effective_values(plan.restored, defaults, "min.insync.replicas"))
    count = std::max(count, parse_prefix<int64_t>(value));
  return std::min<int64_t>(count, plan.replicas);
}

void describe_plan(const BackupTopic& topic, const TopicPlan& plan, const TargetDefaults& defaults, const RecordSummary& records,
                   int64_t now_ms, PlanMessages& messages) {
  if (plan.replicas < topic.replication_factor) {
    messages.notes.add(topic.name,
                       fmt::format("the replication factor is {}; the original had {}", plan.replicas, topic.replication_factor));
  }
  if (const auto own = plan.restored.find("min.insync.replicas");
      own != plan.restored.end() && parse_prefix<int64_t>(own->second) > plan.replicas) {
    messages.notes.add(topic.name,
                       fmt::format("min.insync.replicas={} exceeds the replication factor {}", own->second, plan.replicas));
  }
  for (const auto& [name, value] : topic.inherited_configs.value_or(SavedConfigs())) {
    const auto own = plan.restored.find(name);
    if (own != plan.restored.end() && own->second == normalized_config(name, value) &&
        !is_target_default(defaults, name, value)) {
      messages.notes.add(topic.name,
                         fmt::format("{}={}, a default of the original cluster, is now a topic override", name, own->second));
    } else if (own == plan.restored.end() && std::ranges::contains(kDurabilityOptions, name) && defaults.contains(name) &&
               !is_target_default(defaults, name, value)) {
      messages.notes.add(topic.name, fmt::format("this cluster's default {}={} applies; the original had {}", name,
                                                 *defaults.at(name).begin(), value));
    }
  }
  if (std::ranges::all_of(topic.partitions, [](const BackupPartition& one) { return one.records == 0; })) return;
  if (!topic.inherited_configs) warn_about_defaults(topic, plan, defaults, messages.warnings);
  for (const std::string& value : effective_values(plan.restored, defaults, "retention.ms")) {
    const int64_t retention_ms = parse_prefix<int64_t>(value);
    if (retention_ms < 0 || !has_policy(plan, defaults, "delete") || records.oldest_timestamp >= now_ms - retention_ms) continue;
    messages.warnings.add(topic.name,
                          fmt::format("some records are older than retention.ms={}, and can be deleted right after the restore\n"
                                      "to keep them, restore with --config retention.ms=-1",
                                      value));
  }
  if (records.without_key > 0 && has_policy(plan, defaults, "compact")) {
    messages.warnings.add(topic.name, fmt::format("compaction will delete {} without a key\n"
                                                  "to prevent that, restore with --config {}:cleanup.policy=delete",
                                                  counted(records.without_key, "record"), topic.name));
  }
}

}  // namespace weir::backup
