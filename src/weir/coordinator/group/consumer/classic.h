// Members of the classic protocol in a consumer group of the new one, and groups that go from one to the other (KIP-848).
//
// Such a member joins, gets the group's epoch as its generation and no leader's work, and SyncGroup brings what the server
// assigned. Its heartbeat says kRebalanceInProgress when there is something to give up or to get; joining again is its report.
//
// A classic group becomes one of the new protocol when the first new member comes, and classic again when the last one leaves.
#pragma once

#include "weir/coordinator/group/consumer/heartbeat_context.h"
#include "weir/coordinator/group/consumer/state.h"

namespace weir::coordinator::consumer {

struct JoinDecision {
  group::JoinReply reply;  // holds when the records are committed
  Records records;
  Offset topics_seen = kNoOffset;
};
// Errors in the reply: kMemberIdRequired, kInconsistentGroupProtocol, kUnknownMemberId, kFencedInstanceId, kGroupMaxSizeReached.
JoinDecision join(const State& group, VolatileState& volatile_state, const HeartbeatContext& context, const group::Join& event);
group::SyncReply sync(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
                      const group::Sync& event);
ErrorCode heartbeat(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
                    const group::Identity& who, int32_t generation);
// The id of the member that LeaveGroup means; an administrator names a static one by its instance id alone.
Result<std::string> leaving_member(const State& group, const group::Identity& who);

// A classic group as the first new member finds it: generation is epoch, and everybody has what it had. Errors: kGroupIdNotFound
// (not of consumers, too large, not allowed, or its members' words cannot be read).
Result<State> upgraded(const group::GroupState& group, const HeartbeatContext& context);
// All its records, as Kafka writes them for a group that was just made out of another.
Records records_of(const State& group);

// Only members of the classic protocol are left, and the group may go back to it.
bool should_downgrade(const State& group, const GroupConfig& config);
// As a classic group with the epoch for its generation, everybody with its target; it has to rebalance.
group::GroupState downgraded(const State& group, const HeartbeatContext& context);

}  // namespace weir::coordinator::consumer
