// The persistent state of a streams group (KIP-1071), which distributes the tasks of one application, and the records that change
// it.
//
// Owner: StreamsGroup.
//
// Shard: runs on the broker shard.
//
// Format: docs/formats/consumer-offsets.md (records 17 and 19 to 23)
//
// Invariants: `owners` lists every member that owns or is revoking a task. An active task has at most one owner.
#pragma once

#include "weir/coordinator/group/modern/group.h"
#include "weir/coordinator/group/modern/reconcile.h"
#include "weir/coordinator/group/modern/record.h"
#include "weir/coordinator/group/streams/tasks.h"
#include "weir/coordinator/group/streams/topology.h"
#include "weir/protocol/internal/streams_group_current_member_assignment.h"
#include "weir/protocol/internal/streams_group_member_metadata.h"
#include "weir/protocol/internal/streams_group_metadata.h"
#include "weir/protocol/internal/streams_group_target_assignment_member.h"
#include "weir/protocol/internal/streams_group_target_assignment_metadata.h"

namespace weir::coordinator::streams {

using modern::MemberState;
using modern::OwnedUnit;
using MemberAssignment = modern::MemberAssignment<AssignedTask>;

// The address at which an instance serves interactive queries.
struct Endpoint {
  std::string host;
  uint16_t port = 0;
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

// The metadata that a member sends (record type 19). A member is one thread of an application instance.
struct MemberMetadata : modern::Subscriber {
  int32_t rebalance_timeout_ms = -1;
  int32_t topology_epoch = 0;
  std::string process_id;  // identifies the instance, whose threads share a state directory
  std::optional<Endpoint> endpoint;
  std::map<std::string, std::string> tags;
  friend bool operator==(const MemberMetadata&, const MemberMetadata&) = default;
};

struct Member : MemberMetadata {
  MemberAssignment assignment;  // current epoch and tasks (record type 22)
};

struct TaskOwner {
  std::string member;
  std::string process;
  Role role;
};

// The state of Kafka's topology description plug-in, which is only preserved.
struct DescriptionEpochs {
  int32_t stored = -1;
  int32_t failed = -1;
};

struct State : modern::Group<Member, AssignedTasks> {
  std::optional<Topology> topology;                     // the topology sent by the first member
  int32_t validated_epoch = -1;                         // the topology epoch if the topics match the topology, else -1
  std::map<std::string, std::string> assignor_options;  // the options used for the last target
  DescriptionEpochs description_epochs;
  std::multimap<TaskId, TaskOwner> owners;
  bool has_epoch_record = false;  // the group's epoch record is in the log

  // Whether the task is unavailable to `member`, because another member runs it as active and `assigned` is also active, or
  // because another member in the same process runs it in any role.
  bool is_owned_by_other(const AssignedTask& assigned, std::string_view member, std::string_view process) const;
};

using EpochRecord = modern::Change<protocol::StreamsGroupMetadataKey, protocol::StreamsGroupMetadataValue>;
using MemberRecord = modern::Change<protocol::StreamsGroupMemberMetadataKey, protocol::StreamsGroupMemberMetadataValue>;
using TargetEpochRecord =
    modern::Change<protocol::StreamsGroupTargetAssignmentMetadataKey, protocol::StreamsGroupTargetAssignmentMetadataValue>;
using TargetRecord =
    modern::Change<protocol::StreamsGroupTargetAssignmentMemberKey, protocol::StreamsGroupTargetAssignmentMemberValue>;
using AssignedRecord =
    modern::Change<protocol::StreamsGroupCurrentMemberAssignmentKey, protocol::StreamsGroupCurrentMemberAssignmentValue>;
using TopologyRecord = modern::Change<protocol::StreamsGroupTopologyKey, protocol::StreamsGroupTopologyValue>;
using Record = std::variant<EpochRecord, MemberRecord, TargetEpochRecord, TargetRecord, AssignedRecord, TopologyRecord>;
using Records = std::vector<Record>;

// Applies a record. No other function modifies a group.
void apply(State& group, const Record& record);

struct EpochFields {
  int32_t epoch = 0;
  int64_t metadata_hash = 0;
  int32_t validated_epoch = -1;
  std::map<std::string, std::string> assignor_options;
  DescriptionEpochs description_epochs;
};
Record epoch_record(const std::string& group, const EpochFields& fields);
Record member_metadata_record(const std::string& group, const MemberMetadata& member);
Record target_record(const std::string& group, const std::string& member, const AssignedTasks& target);
Record target_epoch_record(const std::string& group, int32_t epoch, TimestampMs timestamp);
Record assignment_record(const std::string& group, const std::string& member, const MemberAssignment& assignment);
Record topology_record(const std::string& group, Topology topology);

void add_member_tombstones(Records& records, const std::string& group, const std::string& member);
// Adds tombstones for every record that the group can have, in Kafka's order.
void add_group_tombstones(Records& records, const State& group);

}  // namespace weir::coordinator::streams
