// What the consumer groups of a broker see around them: topics, and what the configuration says of each group.
//
// Owner    GroupCoordinator. Shard    the broker shard.
#pragma once

#include "weir/coordinator/group/consumer/assignors.h"
#include "weir/coordinator/group/consumer/heartbeat_context.h"
#include "weir/metadata/delta.h"
#include "weir/metadata/static_config.h"
#include "weir/metadata/topic_config.h"

namespace weir::coordinator::consumer {

// Tests of the tests.
struct Planted {
  bool given_before_released = false;
  bool epoch_forgotten = false;
};

class GroupContext {
 public:
  GroupContext(metadata::StaticConfig fixed, BrokerId self, Planted planted = {});

  void on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image);
  // The same for an image that has other topics, or other partitions of them.
  void on_topics(metadata::ImageRef image);
  // Group options (kafka-configs --entity-type groups) go before those of the broker, within the broker's limits.
  HeartbeatContext heartbeat_context(std::string_view group, group::Now now) const;
  const metadata::MetadataImage& image() const { return *image_; }
  metadata::ConfigContext config_context() const { return {*image_, fixed_, self_}; }
  Offset topics_changed() const { return topics_changed_; }
  // The same of streams.version, for streams groups.
  bool has_streams() const { return has_streams_ && image_->feature_level("streams.version") > 0; }
  // The cluster has finalized group.version 1, and this broker's configuration does not leave the protocol out.
  bool is_enabled() const { return is_configured_ && image_->feature_level("group.version") > 0; }
  const Planted& planted() const { return planted_; }
  bool has_assignor(std::string_view name) const;
  std::string_view default_assignor() const { return assignors_.front()->name(); }

 private:
  int64_t number(std::string_view option) const;

  metadata::StaticConfig fixed_;
  BrokerId self_;
  Planted planted_;
  bool is_configured_ = true;
  bool has_streams_ = true;
  UniformAssignor uniform_;
  RangeAssignor range_;
  std::vector<const modern::Assignor*> assignors_;
  metadata::ImageRef image_;
  Offset topics_changed_{0};
  GroupConfig config_;  // what does not change while the broker runs
};

}  // namespace weir::coordinator::consumer
