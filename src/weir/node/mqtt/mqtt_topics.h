// Records the topics that MQTT clients publish to, for the lineage in the console of every node.
//
// Owner: the MQTT service. Call close() before the metadata service stops.
//
// Shard: runs on the broker shard.
//
// Invariants: a topic's entry is written at its first message, and then at most once per kRefreshInterval.
#pragma once

#include <set>
#include <string_view>

#include "weir/node/http/metadata_state.h"
#include "weir/runtime/task_group.h"

namespace weir::node {

class MqttTopics {
 public:
  static constexpr Duration kRefreshInterval = 24 * 60min;
  static constexpr Duration kRetryBackoff = 10s;
  static constexpr size_t kBatchMax = 1'000;

  MqttTopics(runtime::Environment& env, metadata::MetadataService& metadata)
      : env_(env), metadata_(metadata), state_(env.executor, metadata, stop_.token()), tasks_(env.executor) {}

  void add(std::string_view name);
  runtime::Task<void> close();

 private:
  static runtime::Task<void> publish(MqttTopics* self);

  runtime::Environment& env_;
  metadata::MetadataService& metadata_;
  runtime::StopSource stop_;
  MetadataState state_;
  std::set<Uuid> seen_;  // until refresh_at_
  MonoTime refresh_at_;
  console::StoredState::Entries pending_;
  bool is_publishing_ = false;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::node
