// The broker-wide and per-group configuration of share groups.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/coordinator/share/share_partition.h"
#include "weir/metadata/topic_config.h"

namespace weir::coordinator::share {

// Broker-wide settings, read at startup. Names and defaults are the same as in Kafka.
struct Options {
  int32_t topic_partitions = 50;               // share.coordinator.state.topic.num.partitions
  std::optional<int16_t> topic_replicas = {};  // share.coordinator.state.topic.replication.factor, if set
  int16_t topic_min_isr = 2;                   // share.coordinator.state.topic.min.isr
  int32_t topic_segment_bytes = 100 << 20;     // share.coordinator.state.topic.segment.bytes
  size_t load_bytes = 5 << 20;                 // share.coordinator.load.buffer.size
  Duration write_timeout = 5s;                 // share.coordinator.write.timeout.ms
  int32_t updates_per_snapshot = 500;          // share.coordinator.snapshot.update.records.per.snapshot
  Duration prune_interval = 5min;              // share.coordinator.state.topic.prune.interval.ms
  size_t sessions_max = 2'000;                 // group.share.max.share.sessions
  PlantedBugs planted;
};
Options options_from(const metadata::StaticConfig& fixed);

// The effective settings of one group, read on each use. Per-group share.* settings override the broker's group.share.* settings
// and are clamped to the broker's limits.
struct GroupSettings {
  Limits limits;
  bool is_read_committed = false;  // share.isolation.level
  bool may_renew = true;           // share.renew.acknowledge.enable
  std::string reset;               // share.auto.offset.reset
  int32_t session_timeout_ms = 45'000;
  int32_t heartbeat_interval_ms = 5'000;
  int32_t assignment_interval_ms = 1'000;
  int32_t members_max = 200;
};
GroupSettings settings_of(const metadata::ConfigContext& context, std::string_view group);

}  // namespace weir::coordinator::share
