// The persistent state of a share group: its members and the partitions whose share state is initialized.
//
// Owner: ShareGroup.
//
// Shard: runs on the broker shard.
//
// Format: docs/formats/consumer-offsets.md (records 10 to 15)
//
// Invariants:
// - The invariants of modern::Group apply. A partition can be assigned to any number of members.
// - Only partitions in `initialized` are assigned.
#pragma once

#include "weir/coordinator/group/modern/group.h"
#include "weir/coordinator/group/modern/record.h"
#include "weir/protocol/internal/share_group_current_member_assignment.h"
#include "weir/protocol/internal/share_group_member_metadata.h"
#include "weir/protocol/internal/share_group_metadata.h"
#include "weir/protocol/internal/share_group_state_partition_metadata.h"
#include "weir/protocol/internal/share_group_target_assignment_member.h"
#include "weir/protocol/internal/share_group_target_assignment_metadata.h"

namespace weir::coordinator::share {

struct GroupMember : modern::Subscriber {
  int32_t epoch = 0;
  int32_t previous_epoch = -1;
  modern::Partitions assigned;
  friend bool operator==(const GroupMember&, const GroupMember&) = default;
};

struct InitializedTopic {
  std::string name;
  std::vector<PartitionIndex> partitions;  // sorted
};

struct GroupState : modern::Group<GroupMember> {
  bool has_epoch_record = false;
  std::map<Uuid, InitializedTopic> initialized;

  bool is_initialized(const modern::TopicPartition& one) const {
    const auto found = initialized.find(one.topic);
    return found != initialized.end() && std::ranges::binary_search(found->second.partitions, one.partition);
  }
};

using MemberRecord = modern::Change<protocol::ShareGroupMemberMetadataKey, protocol::ShareGroupMemberMetadataValue>;
using EpochRecord = modern::Change<protocol::ShareGroupMetadataKey, protocol::ShareGroupMetadataValue>;
using TargetEpochRecord =
    modern::Change<protocol::ShareGroupTargetAssignmentMetadataKey, protocol::ShareGroupTargetAssignmentMetadataValue>;
using TargetRecord =
    modern::Change<protocol::ShareGroupTargetAssignmentMemberKey, protocol::ShareGroupTargetAssignmentMemberValue>;
using AssignedRecord =
    modern::Change<protocol::ShareGroupCurrentMemberAssignmentKey, protocol::ShareGroupCurrentMemberAssignmentValue>;
using InitializedRecord =
    modern::Change<protocol::ShareGroupStatePartitionMetadataKey, protocol::ShareGroupStatePartitionMetadataValue>;

using GroupRecord = std::variant<MemberRecord, EpochRecord, TargetEpochRecord, TargetRecord, AssignedRecord, InitializedRecord>;
using GroupRecords = std::vector<GroupRecord>;

// Applies a record. Called both when the record is queued and when it is replayed.
void apply(GroupState& group, const GroupRecord& record);

}  // namespace weir::coordinator::share
