// What members of the new protocol ask, without I/O: the group and a heartbeat in; an answer and records out (KIP-848).
//
// A heartbeat joins (epoch 0), reports (the member's epoch) or leaves (-1; -2 for a static member who will be back). The answer
// holds as soon as the records are committed. Members of the classic protocol in such a group: classic.h.
//
// While a group rebalances its members are asked to come again soon instead of after the whole interval.
// A member whose epoch is behind by one answer and that owns nothing new may go on: the answer was lost. Any other wrong epoch
// is kFencedMemberEpoch: it gives up everything and joins again with epoch 0, which keeps its place.
#pragma once

#include "weir/coordinator/group/consumer/heartbeat_context.h"
#include "weir/coordinator/group/consumer/state.h"

namespace weir::coordinator::consumer {

struct Heartbeat {
  std::string member_id;
  int32_t epoch = 0;
  std::optional<std::string> instance_id;
  std::optional<std::string> rack_id;
  int32_t rebalance_timeout_ms = -1;               // -1: as before
  std::optional<std::vector<std::string>> topics;  // none: as before
  std::optional<std::string> pattern;
  std::optional<std::string> assignor;
  std::optional<Partitions> owned;  // none: as before
  std::string client_id;
  std::string client_host;
  const group::TopicVisibility* visibility = nullptr;  // none: all topics
};

struct HeartbeatResponse {
  ErrorCode error = ErrorCode::kNone;
  std::string error_message;  // of the error
  std::string member_id;
  int32_t epoch = 0;
  int32_t interval_ms = 0;
  std::optional<Partitions> assignment;  // none: as before
};

struct Decision {
  HeartbeatResponse response;
  Records records;
  Offset topics_seen = kNoOffset;  // for Soft, when the records are queued
};

// `group` may be new and empty when the epoch is 0. Errors in the answer: kUnknownMemberId, kFencedMemberEpoch,
// kUnreleasedInstanceId, kFencedInstanceId, kGroupMaxSizeReached, kInvalidRegularExpression.
Decision heartbeat(const State& group, VolatileState& volatile_state, const HeartbeatContext& context, const Heartbeat& event);

// These members are gone: with the others the epoch rises.
Records remove(const State& group, VolatileState& volatile_state, const HeartbeatContext& context,
               const std::vector<std::string>& members);

// Who may commit positions, and where: an older epoch is good for partitions that were the member's then. Errors:
// kUnknownMemberId, kStaleMemberEpoch, kIllegalGeneration (members of the classic protocol), kUnsupportedVersion.
struct CommitCheck {
  ErrorCode error = ErrorCode::kNone;
  const Member* by_partition = nullptr;  // then each partition has to pass may_commit()
};
// A transaction need not say who commits in it.
CommitCheck check_commit(const State& group, std::string_view member_id, int32_t epoch, bool has_member_epoch,
                         bool in_transaction = false);
ErrorCode may_commit(const Member& member, int32_t epoch, const TopicPartition& partition);
ErrorCode check_fetch(const State& group, std::string_view member_id, int32_t epoch);

// Kafka's word: Empty, Assigning, Reconciling, Stable.
std::string_view state_of(const State& group);

}  // namespace weir::coordinator::consumer
