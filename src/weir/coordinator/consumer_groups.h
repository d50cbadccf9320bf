// Serves consumer groups (KIP-848), including their members that use the classic protocol. Upgrades a classic group when the
// first member of the consumer protocol joins, and downgrades it when the last one leaves.
//
// Owner: GroupCoordinator.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - A group changes only through records, which are applied when they are queued.
// - A successful heartbeat, join or sync returns only after the group's last record is committed.
// - A classic group is upgraded only while none of its assignments is being written.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/coordinator/classic_groups.h"
#include "weir/coordinator/group/consumer/consumer_group.h"
#include "weir/coordinator/group_store.h"

namespace weir::coordinator {

class ConsumerGroups {
 public:
  ConsumerGroups(GroupServices services, GroupStore& store, ClassicGroups& classic)
      : services_(services), store_(store), classic_(classic) {}

  // Handles a ConsumerGroupHeartbeat request. Errors, in the response: kGroupIdNotFound, or any error from consumer::heartbeat().
  Task<consumer::HeartbeatResponse> heartbeat(std::string group, consumer::Heartbeat event);
  // Looks up a consumer group. The result must not be kept across an await. Errors: kGroupIdNotFound.
  Result<const consumer::ConsumerGroup*> find(const std::string& group) const;
  std::string new_member_id() const { return services_.environment.random.uuid().text(); }

  // Handlers for the classic protocol. `entry` must hold a consumer group, and is not used after a task first suspends.
  Task<group::JoinReply> classic_join(GroupEntry& entry, group::Join event);
  Task<group::SyncReply> classic_sync(GroupEntry& entry, group::Sync event);
  ErrorCode classic_heartbeat(GroupEntry& entry, const group::Identity& identity, int32_t generation);
  Result<std::vector<ErrorCode>> classic_leave(GroupEntry& entry, const std::vector<group::Identity>& members);

  // Converts a consumer group to a classic group if only classic members are left. Ignores other types of group.
  void maybe_downgrade(GroupEntry& entry);

 private:
  Result<consumer::HeartbeatResponse> process(GroupPartition& partition, const std::string& group,
                                              const consumer::Heartbeat& event);
  Result<std::unique_ptr<consumer::ConsumerGroup>> create_or_upgrade(const GroupEntry* entry, const std::string& group,
                                                                     modern::Rows& rows) const;

  GroupServices services_;
  GroupStore& store_;
  ClassicGroups& classic_;
};

}  // namespace weir::coordinator
