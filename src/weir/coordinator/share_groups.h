// Serves the membership of share groups (KIP-932), and initializes and deletes their state in the share coordinator.
//
// Owner: GroupCoordinator.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - A partition is assigned only after its share state is initialized.
// - At most one initialization or deletion of share state runs per group.
// - A successful heartbeat returns only after the group's last record is committed.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/coordinator/group_store.h"
#include "weir/coordinator/share/share_group.h"

namespace weir::coordinator {

namespace share {
class Persister;
}

class ShareGroups {
 public:
  ShareGroups(GroupServices services, GroupStore& store) : services_(services), store_(store) {}

  // Must be called before the first request. `persister` must outlive all requests.
  void set_persister(share::Persister& persister) { persister_ = &persister; }
  // Cancels pending requests to the share coordinator.
  void resign() { stop_.request_stop(); }

  // Handles a ShareGroupHeartbeat request. Errors, in the response: kGroupIdNotFound, or any error from share::heartbeat().
  Task<share::HeartbeatResponse> heartbeat(std::string group, share::Heartbeat event);
  // Looks up a share group. The result must not be kept across an await. Errors: kGroupIdNotFound.
  Result<const share::ShareGroup*> find(const std::string& group) const;
  // Records that `partitions` have share state and that the topics in `deleted` no longer do. Creates the group if necessary.
  Task<Result<void>> record_initialized(std::string group, modern::Partitions partitions, std::vector<Uuid> deleted);
  // Deletes the group's share state for `topic`, or for all topics. Does nothing unless the group is a share group without
  // members. Errors: kNonEmptyGroup (a member is joining), or any error from Persister.
  Task<Result<void>> delete_state(std::string group, std::optional<Uuid> topic);

 private:
  Result<GroupEntry*> entry_of(const std::string& group, bool may_create);
  Task<void> initialize_state(std::string group, std::vector<std::string> topics);
  void end_state_change(const std::string& group, const std::shared_ptr<runtime::Event>& finished);

  GroupServices services_;
  GroupStore& store_;
  share::Persister* persister_ = nullptr;
  runtime::StopSource stop_;
};

}  // namespace weir::coordinator
