// Serves streams groups (KIP-1071).
//
// Owner: GroupCoordinator.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - A group changes only through records, which are applied when they are queued.
// - A successful heartbeat returns only after the group's last record is committed.
// - A streams group replaces only an empty classic group.
#pragma once

#include <string>

#include "weir/coordinator/classic_groups.h"
#include "weir/coordinator/group/streams/streams_group.h"
#include "weir/coordinator/group_store.h"

namespace weir::coordinator {

class StreamsGroups {
 public:
  StreamsGroups(GroupServices services, GroupStore& store, ClassicGroups& classic)
      : services_(services), store_(store), classic_(classic) {}

  // Handles a StreamsGroupHeartbeat request, which must outlive the task. Errors, in the response: kGroupIdNotFound, or any error
  // from streams::heartbeat().
  Task<streams::Decision> heartbeat(streams::Heartbeat event);
  // Stores a topology description. Errors: kInvalidRequest, kGroupIdNotFound, kUnknownMemberId,
  // kStreamsTopologyDescriptionUpdateFailed (over a memory limit).
  Result<void> update_description(const streams::DescriptionUpdate& request);
  // Looks up a streams group. The result must not be kept across an await. Errors: kGroupIdNotFound.
  Result<const streams::StreamsGroup*> find(const std::string& group) const;

 private:
  size_t description_bytes() const;
  Result<streams::Decision> process(GroupPartition& partition, const streams::Heartbeat& event);

  GroupServices services_;
  GroupStore& store_;
  ClassicGroups& classic_;
};

}  // namespace weir::coordinator
