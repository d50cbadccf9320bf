// The topic metadata and configuration that the modern groups of a broker depend on.
//
// Owner: GroupCoordinator.
//
// Shard: runs on the broker shard.
#pragma once

#include "weir/coordinator/group/consumer/assignors.h"
#include "weir/coordinator/group/consumer/heartbeat_context.h"
#include "weir/metadata/delta.h"
#include "weir/metadata/static_config.h"
#include "weir/metadata/topic_config.h"

namespace weir::coordinator::consumer {

// Injected bugs that the model tests must detect.
struct PlantedConsumerBugs {
  bool given_before_released = false;
  bool epoch_forgotten = false;
};

class GroupContext {
 public:
  GroupContext(metadata::StaticConfig fixed, BrokerId self, PlantedConsumerBugs planted = {});

  void on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image);
  // Installs an image in which topics or their partitions have changed.
  void on_topics(metadata::ImageRef image);
  // Per-group settings (kafka-configs --entity-type groups) override the broker's, within the broker's limits.
  HeartbeatContext heartbeat_context(std::string_view group, group::Now now) const;
  const metadata::MetadataImage& image() const { return *image_; }
  metadata::ConfigContext config_context() const { return {*image_, fixed_, self_}; }
  Offset topics_change_offset() const { return topics_change_offset_; }
  // Whether streams.version is finalized and the broker's configuration enables the streams protocol.
  bool is_streams_enabled() const { return is_streams_configured_ && image_->feature_level("streams.version") > 0; }
  // Whether group.version is finalized and the broker's configuration enables the consumer protocol.
  bool is_enabled() const { return is_consumer_configured_ && image_->feature_level("group.version") > 0; }
  const PlantedConsumerBugs& planted() const { return planted_; }
  bool has_assignor(std::string_view name) const;
  std::string_view default_assignor() const { return assignors_.front()->name(); }

 private:
  int64_t number(std::string_view option) const;

  metadata::StaticConfig fixed_;
  BrokerId self_;
  PlantedConsumerBugs planted_;
  bool is_consumer_configured_ = true;
  bool is_streams_configured_ = true;
  UniformAssignor uniform_;
  RangeAssignor range_;
  std::vector<const modern::Assignor*> assignors_;
  metadata::ImageRef image_;
  Offset topics_change_offset_{0};
  GroupConfig config_;  // the settings that are fixed at startup
};

}  // namespace weir::coordinator::consumer
