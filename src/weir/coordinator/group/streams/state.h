// What a streams group is between two records (KIP-1071): an application whose instances share its tasks.
//
// Owner    streams::Kept. Shard    the broker shard.
// Format   docs/formats/consumer-offsets.md (records 17 and 19 to 23)
// Holds    - holders names who has each task, or still gives it up: an active task has one holder at most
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

using modern::Held;
using modern::MemberState;
using MemberAssignment = modern::MemberAssignment<AssignedTask>;

// Where an instance answers queries of its state.
struct Endpoint {
  std::string host;
  uint16_t port = 0;
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

// What a member tells of itself (record 19): a thread of an instance of the application.
struct MemberMetadata : modern::Subscriber {
  int32_t rebalance_timeout_ms = -1;
  int32_t topology_epoch = 0;
  std::string process_id;  // of the instance: its threads share a state directory
  std::optional<Endpoint> endpoint;
  std::map<std::string, std::string> tags;
  friend bool operator==(const MemberMetadata&, const MemberMetadata&) = default;
};

struct Member : MemberMetadata {
  MemberAssignment assignment;  // record 22
};

struct Holder {
  std::string member;
  std::string process;
  Role role;
};

struct State : modern::Group<Member, AssignedTasks> {
  std::optional<Topology> topology;                     // of the application, as the first member told it
  int32_t validated_epoch = -1;                         // of the topology, when the topics fitted it
  std::map<std::string, std::string> assignor_options;  // that the last target was made with
  std::multimap<TaskId, Holder> holders;
  bool is_recorded = false;  // its epoch is in the log

  // Whether somebody else has what `member` is to do: an active task, or anything of that task in its own state directory.
  bool is_taken(const AssignedTask& assigned, const MemberMetadata& member) const;
};

using Record = std::variant<
    modern::Change<protocol::StreamsGroupMetadataKey, protocol::StreamsGroupMetadataValue>,
    modern::Change<protocol::StreamsGroupMemberMetadataKey, protocol::StreamsGroupMemberMetadataValue>,
    modern::Change<protocol::StreamsGroupTargetAssignmentMetadataKey, protocol::StreamsGroupTargetAssignmentMetadataValue>,
    modern::Change<protocol::StreamsGroupTargetAssignmentMemberKey, protocol::StreamsGroupTargetAssignmentMemberValue>,
    modern::Change<protocol::StreamsGroupCurrentMemberAssignmentKey, protocol::StreamsGroupCurrentMemberAssignmentValue>,
    modern::Change<protocol::StreamsGroupTopologyKey, protocol::StreamsGroupTopologyValue>>;
using Records = std::vector<Record>;

// The one way in which a group changes.
void apply(State& group, const Record& record);

struct EpochFields {
  int32_t epoch = 0;
  int64_t metadata_hash = 0;
  int32_t validated_epoch = -1;
  std::map<std::string, std::string> assignor_options;
};
Record epoch_record(const std::string& group, const EpochFields& fields);
Record member_metadata_record(const std::string& group, const MemberMetadata& member);
Record target_record(const std::string& group, const std::string& member, const AssignedTasks& target);
Record target_epoch_record(const std::string& group, int32_t epoch, TimestampMs made);
Record assignment_record(const std::string& group, const std::string& member, const MemberAssignment& assignment);
Record topology_record(const std::string& group, Topology topology);

void add_member_tombstones(Records& records, const std::string& group, const std::string& member);
// Every record that the group can have in the log, as Kafka ends one.
void add_group_tombstones(Records& records, const State& group);

}  // namespace weir::coordinator::streams
