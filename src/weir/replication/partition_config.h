// From the configuration in effect for a topic to what its partitions go by.
//
// Owner    nobody: a plain function of an image and the node's own configuration.
#pragma once

#include <memory>

#include "weir/metadata/topic_config.h"
#include "weir/record/validate.h"
#include "weir/storage/clean/selection.h"
#include "weir/storage/log_options.h"

namespace weir {
struct MirrorTopic;
}

namespace weir::replication {

struct HoldPolicy;  // retention_holds.h

struct PartitionConfig {
  storage::LogOptions log;
  record::ValidationRules rules;    // for what clients produce
  storage::CleaningRules cleaning;  // where it is compacted
  int min_insync_replicas = 1;
  Duration lag_max = 30s;  // of a follower that counts as in sync
  // Whether a copy counts only as far as it is synced; the partition sets `log.flush_on_ack` by it and the in-sync set.
  metadata::FlushOnAck flush_on_ack = metadata::FlushOnAck::kAuto;
  std::shared_ptr<const MirrorTopic> mirror = nullptr;  // set while the topic is read-only
  std::optional<int32_t> record_bytes_max = std::nullopt;  // max.decompressed.message.bytes, unless it is the default
  std::shared_ptr<const HoldPolicy> hold = nullptr;        // set if retention waits for readers
  bool rejects_producers = false;                          // weir.read.only
};

PartitionConfig partition_config(const metadata::ConfigContext& context, const metadata::Topic& topic);

}  // namespace weir::replication
