// The encoding of mirror state, and the private resource types with which DescribeConfigs and IncrementalAlterConfigs carry the
// messages of mirrors (docs/formats/mirror.md).
#pragma once

#include "weir/base/field_text.h"
#include "weir/base/utf8.h"
#include "weir/protocol/weir/mirror_state.h"

namespace weir {

inline constexpr int8_t kMirrorResource = 100;             // from a client to any broker
inline constexpr int8_t kMirrorCoordinatorResource = 101;  // the same, forwarded to the coordinator
inline constexpr int8_t kMirrorLeaderResource = 102;       // the status of the partitions that a broker leads
inline constexpr int8_t kMirrorControllerResource = 103;   // a change of the state

constexpr bool is_mirror_resource(int8_t type) { return type >= kMirrorResource && type <= kMirrorControllerResource; }

// DescribeConfigs returns a topic's MirrorTopic only if this key is requested.
inline constexpr std::string_view kMirrorTopicKey = "weir.mirror.state";

// Strings in requests and in ConfigRecords have at most 32,767 bytes.
inline constexpr size_t kMirrorValueBytesMax = 32'000;

// Stores a message as the values of one or more entries.
void add_mirror_message(auto& configs, std::string_view name, std::string_view text) {
  do {
    size_t size = text.size() < kMirrorValueBytesMax ? text.size() : kMirrorValueBytesMax;
    for (int i = 0; i < 3 && size < text.size() && is_utf8_continuation(text[size]); ++i) ++size;  // complete the character
    auto& config = configs.emplace_back();
    config.name = name;
    config.value = std::string(text.substr(0, size));
    text.remove_prefix(size);
  } while (!text.empty());
}

std::string mirror_message_of(const auto& configs) {
  std::string text;
  for (const auto& config : configs) text += config.value.value_or("");
  return text;
}

void visit_fields(auto& field, MirrorDefinition& mirror) {
  field("name", mirror.name);
  field("id", mirror.id);
  field("bootstrap", mirror.bootstrap);
  field("cluster", mirror.source_cluster_id);
  field("topics", mirror.topics);
  field("groups", mirror.groups);
  field("config", mirror.source_config);
  field("acls", mirror.copies_acls);
  field("sql", mirror.copies_sql);
  field("registry", mirror.registry);
  field("throttle", mirror.throttle_bytes);
  field("created", mirror.created_at);
  field("paused", mirror.is_paused);
  field("failback", mirror.is_failback);
  field("promoted", mirror.is_promoted);
  field("clean", mirror.is_clean);
}

void visit_fields(auto& field, MirrorTopic& topic) {
  field("name", topic.name);
  field("mirror", topic.mirror);
  field("mirror_id", topic.mirror_id);
  field("phase", topic.phase);
  field("phase_epoch", topic.phase_epoch);
  field("promotion_epoch", topic.promotion_epochs);
  field("generation", topic.generation);
  field("source_id", topic.source_id);
  field("source_promotion_epoch", topic.source_promotion_epoch);
  field("source_generation", topic.source_generation);
  field("clean", topic.is_clean);
  field("orphaned", topic.is_orphaned);
}

}  // namespace weir
