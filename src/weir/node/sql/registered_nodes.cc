#include "weir/node/sql/registered_nodes.h"

#include <algorithm>

#include "weir/engine/topic_names.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/recoveries.h"
#include "weir/metadata/topic_config.h"
#include "weir/node/recovery/snapshot_marker.h"
#include "weir/sql/planner_rules.h"

namespace weir::node {

static_assert(metadata::kSqlPlannerLevel == sql::kPlannerVersion);

namespace {

// A standby stays held until its last topic is writable, and so until the records of its promotion exist.
engine::SqlHold sql_hold_of(const metadata::ConfigContext& config, const TextMap& recovery_entries) {
  if (!metadata::find_sql_mirror(config.image).empty()) return engine::SqlHold::kStandby;
  const Recoveries recoveries = parse_recoveries(recovery_entries);
  const Recovery* const open = open_recovery(recoveries);
  if (open != nullptr && open->kind == RecoveryKind::kSnapshot) return engine::SqlHold::kSnapshot;
  // A former primary starts with the option, whatever value its metadata has from the last promotion.
  const metadata::MetadataImage without_options;
  const bool is_set = metadata::effective_broker_number(config, "weir.sql.hold") != 0 ||
                      metadata::effective_broker_number({without_options, config.fixed, config.broker}, "weir.sql.hold") != 0;
  return is_set ? engine::SqlHold::kOption : engine::SqlHold::kNone;
}

}  // namespace

void RegisteredNodes::start(engine::ClusterMembership self, const metadata::StaticConfig& config, Callback<> on_catalog) {
  membership_ = std::move(self);
  config_ = &config;
  on_catalog_ = on_catalog;
}

runtime::Task<void> RegisteredNodes::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  if (access_changes_ != nullptr && (delta.acls_changed() || delta.scram_changed())) ++*access_changes_;
  engine::ClusterMembership next{.node = membership_.node, .address = membership_.address, .nodes = {}};
  bool have_all_announced = true;
  int16_t lowest_level = metadata::kSqlPlannerLevel;
  for (const auto& [id, broker] : image->brokers) {
    next.nodes.insert(id);
    const bool can_share = broker->features.contains(std::string(metadata::kSharedSqlFeature));
    have_all_announced = have_all_announced && can_share;
    // This node's own registration may still be that of the release that it ran before.
    if (!can_share || id == next.node) continue;
    const metadata::FeatureRange* const planner = broker->features.find(std::string(metadata::kSqlPlannerFeature));
    lowest_level = std::min(lowest_level, planner == nullptr ? int16_t{0} : planner->max);
  }
  const bool has_catalog = image->topic(engine::TopicNames("").catalog()) != nullptr;
  next.shares_objects = has_catalog || (next.nodes.size() > 1 && have_all_announced);
  next.is_draining = metadata::effective_broker_number({*image, *config_, next.node}, "weir.sql.drain") != 0;
  if (const metadata::Topic* const topic = image->topic(engine::TopicNames("").exports())) next.export_topic = topic->id;
  next.mirrored_topics = metadata::mirrored_topic_names(*image);
  const metadata::ConfigContext config{*image, *config_, next.node};
  next.recovery_entries = metadata::find_recovery_entries(*image);
  std::erase_if(next.recovery_entries, [](const auto& entry) { return is_recovery_effects_key(entry.first); });
  if (declared_snapshot_ != 0) {
    const Recoveries known = parse_recoveries(next.recovery_entries);
    const Recovery provisional{.id = provisional_id_,
                               .kind = RecoveryKind::kSnapshot,
                               .number = next_recovery_number(known),
                               .is_open = true,
                               .has_sql_state = true};
    if (is_snapshot_recorded(known, declared_snapshot_))
      declared_snapshot_ = 0;
    else
      next.recovery_entries.merge(recovery_header_entry(provisional));
  }
  next.hold = sql_hold_of(config, next.recovery_entries);
  next.shares_objects = next.shares_objects || metadata::effective_broker_value(config, "weir.sql.state") == "topics";
  if (next.shares_objects)
    next.oldest_release = engine::oldest_release_of(static_cast<uint64_t>(lowest_level), metadata::kSqlPlannerLevel);
  if (next != membership_) changed_.set();
  membership_ = std::move(next);
  if (has_catalog || !membership_.export_topic.is_zero()) on_catalog_();
  co_return;
}

}  // namespace weir::node
