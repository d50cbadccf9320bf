// Members of share groups join, report and leave by heartbeats (KIP-932). Pure: the group and the request in, records and the
// answer out.
//
// A member has its target at once: others may read the same partitions, so that nobody has to give up anything first.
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
  std::optional<std::vector<std::string>> topics;  // none: as before
  std::string client_id;
  std::string client_host;
};

struct HeartbeatResponse {
  ErrorCode error = ErrorCode::kNone;
  std::string error_message;
  int32_t epoch = 0;
  int32_t interval_ms = 0;
  std::optional<modern::Partitions> assignment;  // none: as before
};

// Not to be kept across an await.
struct HeartbeatContext {
  const metadata::MetadataImage& image;
  Offset topics_changed;  // of the image in which topics last came, went or grew
  GroupSettings settings;
  group::Now now;
};

// What no record tells of a group.
struct VolatileState {
  modern::Deadlines deadlines;
  Offset topics_seen = kNoOffset;  // the change of topics that the group's epoch knows of
};

struct HeartbeatDecision {
  GroupRecords records;
  HeartbeatResponse response;
};
// Errors, in the answer: kGroupMaxSizeReached, kUnknownMemberId, kFencedMemberEpoch; nothing has changed then.
HeartbeatDecision heartbeat(const GroupState& group, VolatileState& volatile_state, const HeartbeatContext& context,
                            const Heartbeat& event);

// Members that are gone.
GroupRecords remove_members(const GroupState& group, VolatileState& volatile_state, const HeartbeatContext& context,
                            const std::vector<std::string>& members);

// Partitions of `topics` and of what the group reads that have no state yet.
modern::Partitions uninitialized(const GroupState& group, const std::vector<std::string>& topics,
                                 const metadata::MetadataImage& image);
// They have one now, and `gone` have none any more.
GroupRecords initialized(const GroupState& group, const modern::Partitions& partitions, const std::vector<Uuid>& gone,
                         const metadata::MetadataImage& image);
// Everything that a group without members has in the log.
GroupRecords tombstones_of(const GroupState& group);

}  // namespace weir::coordinator::share
