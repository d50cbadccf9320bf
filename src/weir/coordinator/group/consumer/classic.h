// Classic protocol members of a consumer group, and conversion between classic and consumer groups (KIP-848).
//
// A classic member gets its member epoch as the generation and is never the leader; SyncGroup returns the server-side assignment.
// Heartbeat returns kRebalanceInProgress when the member has partitions to revoke or to receive. The member then rejoins and
// reports the partitions that it owns.
//
// A classic group is upgraded when the first member of the consumer protocol joins, and downgraded when the last one leaves.
#pragma once

#include "weir/coordinator/group/consumer/heartbeat_context.h"
#include "weir/coordinator/group/consumer/state.h"

namespace weir::coordinator::consumer {

struct JoinDecision {
  group::JoinReply reply;  // valid once the records are committed
  Records records;
  Offset applied_topics_offset = kNoOffset;
};
// Errors, in the reply: kMemberIdRequired, kInconsistentGroupProtocol, kUnknownMemberId, kFencedInstanceId, kGroupMaxSizeReached.
JoinDecision join(const State& group, VolatileState& volatile_state, const HeartbeatContext& context, const group::Join& event);
group::SyncReply sync(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
                      const group::Sync& event);
ErrorCode heartbeat(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
                    const group::Identity& identity, int32_t generation);
// Resolves a member of a LeaveGroup request to its ID. An administrator identifies a static member by instance ID only.
Result<std::string> resolve_leaving_member(const State& group, const group::Identity& identity);

// Converts a classic group: the generation becomes the epoch, and every member keeps its assignment. Errors: kGroupIdNotFound
// (the upgrade is disabled, the protocol type is not "consumer", the group is too large, or member metadata cannot be parsed).
Result<State> to_consumer_group(const group::GroupState& group, const HeartbeatContext& context);
// Returns all records of an upgraded group, in the order in which Kafka writes them.
Records records_of(const State& group);

// Whether only classic members are left and the configuration allows a downgrade.
bool should_downgrade(const State& group, const GroupConfig& config);
// Converts to a classic group: the epoch becomes the generation, and every member gets its target assignment. The caller must
// start a rebalance.
group::GroupState to_classic_group(const State& group, const HeartbeatContext& context);

}  // namespace weir::coordinator::consumer
