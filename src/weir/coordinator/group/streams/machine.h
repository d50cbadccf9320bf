// The state machine of streams groups (KIP-1071): takes a group and a heartbeat, and returns a response, records and the internal
// topics to create. No I/O.
//
// The first member sends the topology, which determines the tasks. A change of members or topics bumps the group epoch and leads
// to a new target assignment, to which each member converges through its heartbeats (modern/reconcile.h). The response is valid
// once the records are committed.
#pragma once

#include "weir/coordinator/group/machine.h"
#include "weir/coordinator/group/modern/deadlines.h"
#include "weir/coordinator/group/streams/description.h"
#include "weir/coordinator/group/streams/state.h"
#include "weir/metadata/image.h"
#include "weir/protocol/streams_group_describe.h"
#include "weir/protocol/streams_group_heartbeat.h"

namespace weir::coordinator::streams {

// The effective configuration of one group.
struct GroupConfig {
  int32_t heartbeat_interval_ms = 5'000;
  int64_t session_timeout_ms = 45'000;
  int64_t assignment_interval_ms = 1'000;  // minimum time between target assignments
  int64_t initial_delay_ms = 3'000;        // lets instances that start together join the first assignment
  int32_t standbys = 0;
  int32_t members_max = INT32_MAX;
  int32_t task_offset_interval_ms = 60'000;
  int64_t acceptable_recovery_lag = 10'000;
  std::vector<std::string> rack_tags;  // the client tags across which the replicas of a task are spread
};

struct HeartbeatContext {
  const metadata::MetadataImage& image;
  Offset topics_change_offset;  // metadata offset of the last change to topics or partitions
  const GroupConfig& config;
  group::Now now;
};

struct ReportedOffsets {
  TaskOffsets current;
  TaskOffsets end;
};

// Group state that is not stored in the log.
struct VolatileState {
  modern::Deadlines deadlines;
  Offset applied_topics_offset = kNoOffset;  // the last `topics_change_offset` that the configured topology and the hash reflect
  std::optional<ConfiguredTopology> configured_topology;
  int64_t metadata_hash = 0;
  MonoTime initial_delay_end{};
  std::string shutdown_requester;                       // the member that requested an application shutdown, or empty
  int32_t endpoint_epoch = 0;                           // bumped when the tasks of a member with an endpoint change
  group::Cause cause;                                   // cause of the last epoch bump
  std::map<std::string, ReportedOffsets> task_offsets;  // by member ID
  Description description;
};

struct Heartbeat {
  const protocol::StreamsGroupHeartbeatRequest& request;  // must have passed check()
  std::string client_id;
  std::string client_host;
  int16_t version = 0;
};

struct Decision {
  protocol::StreamsGroupHeartbeatResponse response;
  Records records;
  std::vector<InternalTopic> missing;  // topics to create, even if the records are not written
};

// Validates a request. Errors: kInvalidRequest, kStreamsInvalidTopology, with a message for the client.
Result<void> check(const protocol::StreamsGroupHeartbeatRequest& request);

// Returns the member that sent a heartbeat, or the static member that it replaces, or null for a new member. Errors:
// kUnknownMemberId, kFencedInstanceId, kUnreleasedInstanceId, kInvalidRequest.
Result<const Member*> find_sender(const State& group, const protocol::StreamsGroupHeartbeatRequest& request);

// Processes a heartbeat. `group` may be new and empty if the member epoch is 0. Errors, in the response: kUnknownMemberId,
// kFencedMemberEpoch, kFencedInstanceId, kUnreleasedInstanceId, kGroupMaxSizeReached, kInvalidRequest.
Decision heartbeat(const State& group, VolatileState& volatile_state, const HeartbeatContext& context, const Heartbeat& event);

// Returns the records that remove `members` and bump the group epoch.
Records remove(const State& group, VolatileState& volatile_state, const std::vector<std::string>& members);

// Whether a member may send the topology description. Errors: kUnknownMemberId, kInvalidRequest.
Result<void> check_description_sender(const State& group, const DescriptionUpdate& request);

// Whether a member may commit offsets. Errors: kUnknownMemberId, kStaleMemberEpoch, kUnsupportedVersion.
struct CommitCheck {
  ErrorCode error = ErrorCode::kNone;
  const Member* member_to_check = nullptr;  // if set, check each partition with may_commit()
};
CommitCheck check_commit(const State& group, std::string_view member_id, int32_t epoch, bool has_member_epoch);
ErrorCode check_fetch(const State& group, std::string_view member_id, int32_t epoch);
ErrorCode may_commit(const State& group, const Member& member, int32_t epoch, const std::string& topic, PartitionIndex partition);

// Returns Kafka's state name: Empty, NotReady, Assigning, Reconciling or Stable.
std::string_view state_of(const State& group);
protocol::StreamsGroupDescribeResponse::DescribedGroup describe(const State& group, const VolatileState& volatile_state);

}  // namespace weir::coordinator::streams
