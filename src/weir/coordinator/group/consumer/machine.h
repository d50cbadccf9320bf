// The state machine of consumer groups (KIP-848): takes a group and a heartbeat, and returns a response and records. No I/O.
//
// A heartbeat joins (epoch 0), reports (the member's epoch) or leaves (-1, or -2 for a static member that will return). The
// response is valid once the records are committed. For members that use the classic protocol, see classic.h.
//
// The heartbeat interval is shortened during a rebalance. A member that sends its previous epoch and owns only partitions of its
// current assignment is accepted, because it has only missed a response. Any other wrong epoch returns kFencedMemberEpoch; the
// member must then release all partitions and rejoin with epoch 0, which keeps its assignment.
#pragma once

#include "weir/coordinator/group/consumer/heartbeat_context.h"
#include "weir/coordinator/group/consumer/state.h"

namespace weir::coordinator::consumer {

struct Heartbeat {
  std::string member_id;
  int32_t epoch = 0;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  int32_t rebalance_timeout_ms = -1;               // -1 if unchanged
  std::optional<std::vector<std::string>> topics;  // empty optional if unchanged
  std::optional<std::string> pattern;
  std::optional<std::string> assignor;
  std::optional<Partitions> owned;  // empty optional if unchanged
  std::string client_id;
  std::string client_host;
  const group::TopicVisibility* visibility = nullptr;  // null means all topics
};

struct HeartbeatResponse {
  ErrorCode error = ErrorCode::kNone;
  std::string error_message;
  std::string member_id;
  int32_t epoch = 0;
  int32_t interval_ms = 0;
  std::optional<Partitions> assignment;  // empty optional if unchanged
};

struct Decision {
  HeartbeatResponse response;
  Records records;
  Offset applied_topics_offset = kNoOffset;  // the caller copies this to VolatileState when it queues the records
};

// Processes a heartbeat. `group` may be new and empty if the member epoch is 0. Errors, in the response: kUnknownMemberId,
// kFencedMemberEpoch, kUnreleasedInstanceId, kFencedInstanceId, kGroupMaxSizeReached, kInvalidRegularExpression.
Decision heartbeat(const State& group, VolatileState& volatile_state, const HeartbeatContext& context, const Heartbeat& event);

// Returns the records that remove `members` and bump the group epoch.
Records remove(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
               const std::vector<std::string>& members);

// Whether a member may commit offsets. An older epoch is valid for partitions that the member has owned since that epoch. Errors:
// kUnknownMemberId, kStaleMemberEpoch, kIllegalGeneration (classic members), kUnsupportedVersion.
struct CommitCheck {
  ErrorCode error = ErrorCode::kNone;
  const Member* member_to_check = nullptr;  // if set, check each partition with may_commit()
};
// Validates the member of an offset commit.
CommitCheck check_commit(const State& group, std::string_view member_id, int32_t epoch, bool has_member_epoch);
ErrorCode may_commit(const Member& member, int32_t epoch, const TopicPartition& partition);
ErrorCode check_fetch(const State& group, std::string_view member_id, int32_t epoch);

// Returns Kafka's state name: Empty, Assigning, Reconciling or Stable.
std::string_view state_of(const State& group);

}  // namespace weir::coordinator::consumer
