// Derives the node that weir tier restore formats from the content of the object store. Performs no I/O.
//
// Invariants: only tiered topics keep their IDs. Epochs and producer IDs continue far beyond the stored ones.
#pragma once

#include "weir/node/tier/saved_sql.h"
#include "weir/protocol/weir/recovery_state.h"
#include "weir/storage/meta_properties.h"
#include "weir/tier/cluster/survey.h"

namespace weir::node {

struct TierRestorePlan {
  storage::MetaProperties identity;
  bool is_read_only = false;
  bool keeps_expired = false;  // tiered topics get retention.ms=-1
  tier::ClusterObject saved;
  metadata::MetadataImage saved_image;
  std::vector<tier::StoredPartition> partitions;

  // Set by plan_restored_node().
  metadata::MetadataImage image;
  RestoredSql sql;
  std::vector<std::string> empty_topics;
  std::vector<tier::SavedRecord> schemas;
  Recovery recovery;
  // Set by plan_restored_offsets(), which also completes `recovery` and adds it to `image`.
  tier::GroupOffsets groups;
  std::vector<std::string> warnings;
};

// Errors: kInvalidRequest (an epoch would overflow); kUnsupportedFeature and kUnsupportedVersion (written by a later release).
Result<void> plan_restored_node(TierRestorePlan& plan, runtime::Environment& env);
// Call it once the ends of the partitions are final. Also lists all that is not restored.
void plan_restored_offsets(TierRestorePlan& plan, TimestampMs now);

}  // namespace weir::node
