// Runs the state machine of classic groups (group/machine.h) and parks JoinGroup and SyncGroup requests until it completes them.
//
// Owner: GroupCoordinator.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - Each parked request has a unique token and is completed at most once.
// - A request is parked only while its coroutine frame exists.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>

#include "weir/coordinator/group/machine.h"
#include "weir/coordinator/group_partition.h"
#include "weir/coordinator/group_services.h"
#include "weir/runtime/event.h"

namespace weir::coordinator {

class ClassicGroups {
 public:
  explicit ClassicGroups(GroupServices services) : services_(services) {}

  // Generates a member ID: the instance ID or client ID, followed by a random UUID.
  std::string new_member_id(const group::Join& event) const;

  // join() and sync() do not use `entry` after they first suspend. If `stop` is requested, they return kRequestTimedOut.
  Task<group::JoinReply> join(GroupEntry& entry, group::Join event, runtime::StopToken stop);
  Task<group::SyncReply> sync(GroupEntry& entry, group::Sync event, runtime::StopToken stop);
  ErrorCode heartbeat(GroupEntry& entry, const group::Identity& identity, int32_t generation);
  // Returns one error code per member.
  std::vector<ErrorCode> leave(GroupEntry& entry, const std::vector<group::Identity>& members);

  // Handles expired deadlines and arms the group's timer again.
  void tick(GroupEntry& entry);
  // Called when the write `id` was committed (`error` is kNone) or has failed.
  void on_group_write(GroupEntry& entry, uint64_t id, ErrorCode error);
  // Marks the group as dead and completes its parked requests with `error`.
  void mark_dead(GroupEntry& entry, ErrorCode error);

  // Replaces a classic or new group with `replacement`, to which `rows` are already applied. The classic group's tombstone and
  // `rows` are written as one batch.
  Result<void> convert_to_modern(GroupEntry& entry, std::unique_ptr<modern::ModernGroup> replacement, const modern::Rows& rows);
  // Replaces a modern group with the classic group `state` and starts a rebalance. The modern group's tombstones and the classic
  // group's record are written as one batch.
  Result<void> convert_from_modern(GroupEntry& entry, group::GroupState state);

 private:
  class ParkedRequest;
  struct Slot {
    runtime::Event ready;
    std::variant<group::JoinReply, group::SyncReply> reply;
  };

  void execute(GroupEntry& entry, group::Actions actions);

  GroupServices services_;
  group::Token last_token_ = group::kNoToken;
  std::unordered_map<group::Token, Slot*> parked_;  // the slots live in the requests' coroutine frames
};

}  // namespace weir::coordinator
