#include "weir/node/sql/registered_nodes.h"

#include <algorithm>

#include "weir/engine/topic_names.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/topic_config.h"

namespace weir::node {

static_assert(metadata::kSqlPlannerLevel == sql::kPlannerVersion);

void RegisteredNodes::start(engine::ClusterMembership self, const metadata::StaticConfig& config, Callback<> on_catalog) {
  membership_ = std::move(self);
  config_ = &config;
  on_catalog_ = on_catalog;
}

runtime::Task<void> RegisteredNodes::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  if (access_changes_ != nullptr && (delta.acls_changed() || delta.scram_changed())) ++*access_changes_;
  engine::ClusterMembership next{.node = membership_.node, .address = membership_.address, .nodes = {}};
  bool have_all_announced = true;
  for (const auto& [id, broker] : image->brokers) {
    next.nodes.insert(id);
    const bool can_share = broker->features.contains(std::string(metadata::kSharedSqlFeature));
    have_all_announced = have_all_announced && can_share;
    // This node's own registration may still be that of the release that it ran before.
    if (!can_share || id == next.node) continue;
    const metadata::FeatureRange* const planner = broker->features.find(std::string(metadata::kSqlPlannerFeature));
    const int version = planner == nullptr ? engine::kUnannouncedPlannerVersion : planner->max;
    next.planner_version = std::min(next.planner_version, version);
  }
  const bool has_catalog = image->topic(engine::TopicNames("").catalog()) != nullptr;
  next.shares_objects = has_catalog || (next.nodes.size() > 1 && have_all_announced);
  next.is_draining = metadata::effective_broker_number({*image, *config_, next.node}, "weir.sql.drain") != 0;
  if (const metadata::Topic* const topic = image->topic(engine::TopicNames("").exports())) next.export_topic = topic->id;
  next.mirrored_topics = metadata::mirrored_topic_names(*image);
  if (next != membership_) changed_.set();
  membership_ = std::move(next);
  if (has_catalog || !membership_.export_topic.is_zero()) on_catalog_();
  co_return;
}

}  // namespace weir::node
