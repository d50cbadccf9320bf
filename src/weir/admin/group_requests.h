// Requests about one group that client::GroupAdmin lacks: those of share and streams groups.
//
// Each finds the group's coordinator, and retries while that is unavailable.
#pragma once

#include <map>
#include <string>

#include "weir/admin/groups.h"

namespace weir::admin {

// Describes a group of any type. Errors: kGroupIdNotFound; those of the coordinator.
Task<Result<client::GroupDescription>> describe_group(client::Cluster* cluster, std::string name, client::Patience patience);

struct GroupOffsets {
  client::CommittedOffsets committed;         // of a share group: its start offsets
  std::map<PartitionKey, int64_t> lags = {};  // of a share group, if reported; they exclude acknowledged records
};

// A group that does not exist has no offsets. Errors: kUnsupportedVersion if the cluster has no share groups.
Task<Result<GroupOffsets>> read_group_offsets(client::Cluster* cluster, std::string name, bool is_share,
                                              client::Patience patience);

// Creates the group if necessary. Errors: kNonEmptyGroup; those of the coordinator.
Task<Result<void>> write_group_offsets(client::Cluster* cluster, std::string name, bool is_share,
                                       client::CommittedOffsets offsets, client::Patience patience);

// Errors: kNonEmptyGroup; kUnknownTopicOrPartition if the group has no offsets in the topic.
Task<Result<void>> delete_share_offsets(client::Cluster* cluster, std::string name, std::string topic, client::Patience patience);

}  // namespace weir::admin
