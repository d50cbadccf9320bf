#include "weir/metadata/mirror_change.h"

namespace weir::metadata {

void visit_fields(auto& field, Acl& acl) {
  field("type", acl.resource_type);
  field("name", acl.resource_name);
  field("pattern", acl.pattern_type);
  field("principal", acl.principal);
  field("host", acl.host);
  field("operation", acl.operation);
  field("permission", acl.permission_type);
}

void visit_fields(auto& field, MirrorPartitionUpdate& update) {
  field("topic", update.topic_id);
  field("index", update.index);
  field("epoch", update.leader_epoch);
  field("value", update.value);
  field("bump", update.bumps_epoch);
}

void visit_fields(auto& field, MirrorChange& change) {
  field("kind", change.kind);
  field("mirror", change.mirror);
  field("mirror_id", change.mirror_id);
  field("definition", change.definition);
  field("topic", change.topics);
  field("partitions", change.partitions);
  field("config", change.config);
  field("phase", change.phase);
  field("add", change.added_acls);
  field("remove", change.removed_acls);
  field("update", change.updates);
  field("adopt", change.adopted_acls);
  field("removed_user", change.removed_users);
  field("user", change.users);
}

std::string MirrorChange::encode() const { return to_field_text(*this); }
MirrorChange MirrorChange::decode(std::string_view text) { return from_field_text<MirrorChange>(text); }

}  // namespace weir::metadata
