#include "weir/sql/system_views.h"

#include <set>

#include "weir/base/assert.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/pg_catalog/system_relations.h"
#include "weir/sql/pg_catalog/system_tables.h"

namespace weir::sql {

const std::string_view kSystemViewColumns = R"(
consumer_lag=16301 group_id:text topic:text partition:int4 committed_offset end_offset lag_records lag_time:interval
  is_stale:bool
consumer_groups=16302 group_id:text type:text state:text coordinator:int4 lag_records lag_time:interval is_stale:bool
topics=16303 topic:text is_internal:bool partitions:int4 replication_factor:int4 under_replicated_partitions:int4
  offline_partitions:int4 records size_bytes is_stale:bool
partitions=16304 topic:text partition:int4 leader:int4 replicas:int4[] isr:int4[] is_under_replicated:bool start_offset
  end_offset size_bytes is_stale:bool
nodes=16305 node_id:int4 host:text port:int4 rack:text is_up:bool is_controller:bool leaders:int4 replicas:int4 is_stale:bool
disks=16306 node_id:int4 path:text is_online:bool size_bytes total_bytes usable_bytes is_stale:bool
views=16307 name:text kind:text state:text lag_records rows unsent memory_bytes spilled_bytes skipped_records late_rows
  failed_rows watermark:timestamptz watermark_source:text watermark_partition:int4 is_stale:bool
connectors=16308 name:text kind:text connector:text state:text lag_time:interval lag_bytes lag_records records dead_letters
  errors last_error_at:timestamptz failing_since:timestamptz is_stale:bool
jobs=16309 job:text objects:text[] state:text owner:text standbys:text[] preferred_owner:text lag_records standby_lag_records
  state_bytes replicas in_sync_replicas reason:text is_stale:bool
gaps=16310 name:text kind:text input_gaps output_gaps is_stale:bool
watermarks=16311 name:text source:text watermark:timestamptz is_idle:bool partition:int4 held_back:interval is_stale:bool
mirrors=16312 mirror:text source:text state:text topics:int4 lag_records error:text warning:text is_stale:bool
mirror_partitions=16313 topic:text partition:int4 mirror:text state:text end_offset source_end_offset lag_records error:text
  warning:text is_stale:bool
mirror_skipped=16314 mirror:text kind:text name:text reason:text needs_attention:bool is_stale:bool
retention_holds=16315 topic:text partition:int4 reader:text committed_offset held_bytes remaining_time:interval remaining_bytes
  lost_records last_loss:text is_stale:bool
firings=16320 alert:text firing_id:text kind:text state:text key:jsonb data:jsonb triggered_at:timestamptz due_at:timestamptz
  updated_at:timestamptz resolved_at:timestamptz reported_in:text error:text
deliveries=16321 alert:text firing_id:text number:int4 message_id:text kind:text channel:text recipient:text subject:text
  state:text key:jsonb data:jsonb due_at:timestamptz completed_at:timestamptz attempts:int4 error:text
)";

std::string_view system_view_of_leaf(std::string_view leaf) {
  return leaf == kViewsWithWatermarks || leaf == kConnectorsWithFailingSince ? leaf.substr(0, leaf.find('#')) : leaf;
}

std::string_view latest_leaf_of(std::string_view name) {
  if (name == "weir.views") return kViewsWithWatermarks;
  return name == "weir.connectors" ? kConnectorsWithFailingSince : name;
}

ObjectPtr first_version_of(std::string_view name) {
  if (latest_leaf_of(name) == name) return system_table(name);
  const std::string_view added = name == "weir.views" ? "watermark" : "failing_since";
  auto object = std::make_shared<Object>(*system_table(name));
  auto schema = std::make_shared<columnar::Schema>(*object->plan->schema);
  std::erase_if(schema->fields, [&](const columnar::Field& field) { return field.name.starts_with(added); });
  object->plan = leaf(PlanNode::Kind::kView, object->name, std::move(schema));
  return object;
}

bool is_system_view(std::string_view name) {
  const SystemRelation* const relation =
      name.starts_with(kSystemViewSchema) ? system_relation(system_view_of_leaf(name)) : nullptr;
  return relation != nullptr && relation->schema == kSystemViewSchema;
}

bool is_system_view(const Catalog& catalog, std::string_view name) {
  return is_system_view(name) && !catalog.all().contains(name);
}

bool reads_firings(const Catalog& catalog, std::vector<std::string> names, ReadDepth depth) {
  for (std::set<std::string> seen; !names.empty();) {
    const auto [name, is_new] = seen.insert(std::move(names.back()));
    names.pop_back();
    const ObjectPtr* const object = catalog.all().find(*name);
    if (object == nullptr && is_firing_view(*name)) return true;
    if (object == nullptr || !is_new) continue;
    if (depth == ReadDepth::kAllInputs || (*object)->kind == ObjectKind::kView || (*object)->kind == ObjectKind::kFunction)
      names.insert(names.end(), (*object)->reads.begin(), (*object)->reads.end());
  }
  return false;
}

size_t system_view_key_size(std::string_view name) {
  if (is_firing_view(name)) return name == kFiringsView ? 2 : 3;
  if (name == "weir.consumer_lag" || name == "weir.mirror_skipped" || name == kRetentionHoldsView) return 3;
  return name == "weir.partitions" || name == "weir.disks" || name == "weir.watermarks" || name == "weir.mirror_partitions" ? 2
                                                                                                                            : 1;
}

streams::ViewDefinition system_view_definition(std::string_view name) {
  WEIR_ASSERT(is_system_view(name), name);
  const ObjectPtr object = first_version_of(name);
  return {object->plan->name, object->plan, object->key};
}

}  // namespace weir::sql
