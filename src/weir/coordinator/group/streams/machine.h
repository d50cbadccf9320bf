// What the members of a streams group ask, without I/O: the group and a heartbeat in; an answer, records and topics to be made
// out (KIP-1071).
//
// The first member tells the topology, from which the tasks follow; the group's epoch rises with its members and with the topics,
// a new target is dealt for each epoch, and each member comes to it by heartbeats of its own (modern/reconcile.h). The answer
// holds as soon as the records are committed.
#pragma once

#include "weir/coordinator/group/machine.h"
#include "weir/coordinator/group/modern/deadlines.h"
#include "weir/coordinator/group/streams/state.h"
#include "weir/metadata/image.h"
#include "weir/protocol/streams_group_describe.h"
#include "weir/protocol/streams_group_heartbeat.h"

namespace weir::coordinator::streams {

// What the configuration says about one group.
struct GroupConfig {
  int32_t heartbeat_interval_ms = 5'000;
  int64_t session_timeout_ms = 45'000;
  int64_t assignment_interval_ms = 1'000;  // between targets
  int64_t initial_delay_ms = 3'000;        // of the first one: instances that start together get their tasks at once
  int32_t standbys = 0;
  int32_t members_max = INT32_MAX;
};

struct HeartbeatContext {
  const metadata::MetadataImage& image;
  Offset topics_changed;  // of the image in which topics last came, went or grew
  const GroupConfig& config;
  group::Now now;
};

// What no record tells of a group.
struct VolatileState {
  modern::Deadlines deadlines;
  Offset topics_seen = kNoOffset;  // the change of topics that plan and hash know of
  std::optional<Plan> plan;
  int64_t metadata_hash = 0;
  MonoTime first_target_at{};
  std::string shutdown_by;     // the member that asked all to stop; "": none
  int32_t endpoint_epoch = 0;  // of what members know of each other's tasks
  group::Cause cause;          // of the last rise of the epoch
};

struct Heartbeat {
  const protocol::StreamsGroupHeartbeatRequest& request;  // that passed check()
  std::string client_id;
  std::string client_host;
};

struct Decision {
  protocol::StreamsGroupHeartbeatResponse response;
  Records records;
  std::vector<InternalTopic> missing;  // to be made, whether or not the records are written
};

// Errors: kInvalidRequest, kStreamsInvalidTopology, with the sentence for the member.
Result<void> check(const protocol::StreamsGroupHeartbeatRequest& request);

// `group` may be new and empty when the epoch is 0. Errors in the answer: kUnknownMemberId, kFencedMemberEpoch,
// kGroupMaxSizeReached, kInvalidRequest.
Decision heartbeat(const State& group, VolatileState& volatile_state, const HeartbeatContext& context, const Heartbeat& event);

// These members are gone: with the others the epoch rises.
Records remove(const State& group, VolatileState& volatile_state, const std::vector<std::string>& members);

// Whether a member may commit positions, and of which partitions. Errors: kUnknownMemberId, kStaleMemberEpoch,
// kUnsupportedVersion.
struct CommitCheck {
  ErrorCode error = ErrorCode::kNone;
  const Member* by_partition = nullptr;  // then each partition has to pass may_commit()
};
CommitCheck check_commit(const State& group, std::string_view member_id, int32_t epoch, bool has_member_epoch);
ErrorCode check_fetch(const State& group, std::string_view member_id, int32_t epoch);
ErrorCode may_commit(const State& group, const Member& member, int32_t epoch, const std::string& topic, PartitionIndex partition);

// Kafka's word: Empty, NotReady, Assigning, Reconciling, Stable.
std::string_view state_of(const State& group);
protocol::StreamsGroupDescribeResponse::DescribedGroup describe(const State& group, const VolatileState& volatile_state);

}  // namespace weir::coordinator::streams
