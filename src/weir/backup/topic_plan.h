// Decides the configuration of a restored topic, and what the user must know about it. Performs no I/O.
//
// Invariants: under TopicPlan::loading a broker accepts every batch of the backup unchanged, and deletes none.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "weir/backup/manifest.h"

namespace weir::backup {

using TopicConfigs = std::map<std::string, std::string, std::less<>>;
// The values that a topic of the target has without an override; several if its brokers differ. An absent option is unknown.
using TargetDefaults = std::map<std::string, std::set<std::string>, std::less<>>;

// The properties of a topic's saved records that its configuration must allow.
struct RecordSummary {
  uint64_t batch_bytes_max = 0;          // an upper bound for the batches that a restore sends
  int64_t oldest_timestamp = INT64_MAX;  // INT64_MAX if no record has one
  uint64_t without_key = 0;
  std::set<int32_t> schema_ids = {};  // the first ones that prefixes of keys and values name
};

struct TopicPlan {
  int16_t replicas = 1;
  TopicConfigs loading = {};   // the overrides while the records are written
  TopicConfigs restored = {};  // the overrides afterwards
};

// Collects messages, and prints each once for all topics that it applies to.
class TopicMessages {
 public:
  void add(const std::string& topic, std::string text);
  std::vector<std::string> lines() const;

 private:
  std::map<std::string, std::vector<std::string>> topics_;  // by text
};

struct PlanMessages {
  TopicMessages notes;
  TopicMessages warnings;
};

// Replaces the defaults that the options of the brokers determine. Each element has the options of one broker.
void apply_broker_options(const std::vector<TopicConfigs>& brokers, TargetDefaults& defaults);

// Selects the options of --config that apply to `topic`. The keys of `all` are KEY or TOPIC:KEY. Internal topics get only the
// latter.
TopicConfigs requested_configs(const BackupTopic& topic, const TopicConfigs& all);
// Returns the topic's own overrides, the original's defaults that decide which records are kept or accepted if they differ in the
// target, and `requested`, which takes precedence.
TopicConfigs restored_configs(const BackupTopic& topic, const TargetDefaults& defaults, const TopicConfigs& requested,
                              PlanMessages& messages);
// Derives TopicPlan::loading from the other fields.
TopicConfigs loading_configs(const TopicPlan& plan, const TargetDefaults& defaults, const RecordSummary& records);
// Whether the restore must fail, instead of skipping the option, if the target rejects it.
bool is_required_option(std::string_view name);
// The number of in-sync replicas without which no record can be written.
int64_t required_replicas(const TopicPlan& plan, const TargetDefaults& defaults);
// Reports the differences from the original, and the records that the target may delete.
void describe_plan(const BackupTopic& topic, const TopicPlan& plan, const TargetDefaults& defaults, const RecordSummary& records,
                   int64_t now_ms, PlanMessages& messages);

}  // namespace weir::backup
