// Reads and checks the partitions in the object store, and fences their leaders. The cluster may be running.
//
// Errors: those of the store. A missing or corrupt object is a finding, not an error.
#pragma once

#include <functional>

#include "weir/tier/cluster/cluster_store.h"

namespace weir::tier {

enum class SurveyDepth : uint8_t { kNames, kFooters, kBlocks };

struct StoredPartition {
  Uuid topic_id;
  PartitionIndex index;
  std::string topic = {};  // its ID if the name is unknown
  bool needs_manifest = false;
  bool is_readable = true;  // false if its manifest is corrupt, or is missing although it has segments
  LeaderEpoch leader_epoch{0};
  Offset start{0};
  Offset end{0};
  TimestampMs largest_timestamp = kNoTimestamp;
  int64_t segments = 0;
  int64_t bytes = 0;
  std::map<std::string, std::string> damage = {};  // by the key of the object
  std::vector<std::string> orphans = {};           // keys

  std::string name() const { return topic + "-" + std::to_string(index.value()); }
};

using PartitionAction = std::function<Task<Result<void>>(StoredPartition&)>;
// Runs several actions at a time, and starts no further one after an error.
Task<Result<void>> for_each_partition(ClusterStore& store, std::vector<StoredPartition>& partitions, PartitionAction action);

// Returns the partitions that have objects or are tiered in `image`, by topic and index, except those of deleted topics.
Task<Result<std::vector<StoredPartition>>> survey_partitions(ClusterStore& store, const ClusterObject& saved,
                                                             const metadata::MetadataImage& image, SurveyDepth depth);

// Gives the manifest of each readable partition of `restored` its leader epoch there and a new term, and updates `partitions`.
// Errors: kFencedLeaderEpoch if a later restore came first.
Task<Result<void>> fence_partitions(ClusterStore& store, const metadata::MetadataImage& restored,
                                    std::vector<StoredPartition>& partitions);

}  // namespace weir::tier
