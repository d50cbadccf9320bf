// The membership state machine of share groups (KIP-932): takes a group and a heartbeat, and returns a response and records. No
// I/O.
//
// A member receives its target assignment immediately. Partitions are shared, so other members do not have to revoke them first.
#pragma once

#include "weir/coordinator/group/machine.h"
#include "weir/coordinator/group/modern/deadlines.h"
#include "weir/coordinator/share/group_state.h"
#include "weir/coordinator/share/options.h"

namespace weir::coordinator::share {

struct Heartbeat {
  std::string member_id;
  int32_t epoch = 0;
  std::optional<std::string> rack_id;
  std::optional<std::vector<std::string>> topics;  // empty optional if unchanged
  std::string client_id;
  std::string client_host;
};

struct HeartbeatResponse {
  ErrorCode error = ErrorCode::kNone;
  std::string error_message;
  int32_t epoch = 0;
  int32_t interval_ms = 0;
  std::optional<modern::Partitions> assignment;  // empty optional if unchanged
};

// The inputs of one state machine call. Must not be kept across an await.
struct HeartbeatContext {
  const metadata::MetadataImage& image;
  Offset topics_change_offset;  // metadata offset of the last change to topics or partitions
  GroupSettings settings;
  group::Now now;
};

// Group state that is not stored in the log.
struct VolatileState {
  modern::Deadlines deadlines;
  Offset applied_topics_offset = kNoOffset;  // the last `topics_change_offset` that the group epoch reflects
};

struct HeartbeatDecision {
  GroupRecords records;
  HeartbeatResponse response;
};
// Processes a heartbeat. Errors, in the response: kGroupMaxSizeReached, kUnknownMemberId, kFencedMemberEpoch. The group is
// unchanged on error.
HeartbeatDecision heartbeat(const GroupState& group, VolatileState& volatile_state, const HeartbeatContext& context,
                            const Heartbeat& event);

// Returns the records that remove `members` and bump the group epoch.
GroupRecords remove_members(const GroupState& group, VolatileState& volatile_state, const HeartbeatContext& context,
                            const std::vector<std::string>& members);

// Returns the partitions of `topics` and of the group's subscriptions that have no share state yet.
modern::Partitions uninitialized_partitions(const GroupState& group, const std::vector<std::string>& topics,
                                            const metadata::MetadataImage& image);
// Returns the records that mark `partitions` as initialized and the topics in `deleted` as uninitialized.
GroupRecords initialization_records(const GroupState& group, const modern::Partitions& partitions,
                                    const std::vector<Uuid>& deleted, const metadata::MetadataImage& image);
// Returns the tombstones of all records of an empty group.
GroupRecords tombstones_of(const GroupState& group);

}  // namespace weir::coordinator::share
