// Copies the committed offsets of a source's groups and the start offsets of its share groups, unless a group is used here.
// Removes the copied offsets of the groups that the source has deleted.
//
// Owner: Synchronizer.
#pragma once

#include "weir/client/admin_groups.h"
#include "weir/mirror/sync/source_reader.h"

namespace weir::mirror {

class GroupCopier {
 public:
  struct Pass {
    client::Cluster& source;
    client::Cluster& local;
    const MirrorDefinition& mirror;
    PartitionOffsets limits;
    bool is_final = false;  // fails while a transaction has pending offsets
    runtime::StopToken stop;
  };

  explicit GroupCopier(SyncFindings stored) : findings_(std::move(stored)) {}

  // Returns the first failure, after trying the other groups.
  Task<Result<void>> copy(Pass pass);

  const SyncFindings& findings() const { return findings_; }
  int64_t count() const { return std::ssize(copied_); }

 private:
  Task<Result<void>> copy_group(const Pass& pass, const client::ListedGroup& group, SyncFindings& findings);
  Task<Result<void>> copy_share_group(const Pass& pass, const std::string& group, SyncFindings& findings);
  Task<Result<void>> check_unlisted_groups(const Pass& pass, const std::vector<client::ListedGroup>& listed,
                                           SyncFindings& findings);
  Result<void> skip(const std::string& group, std::string_view reason, SyncFindings& findings);

  std::set<std::string> copied_;
  std::set<std::string> copied_share_groups_;  // their offsets have no mark
  std::optional<bool> hides_groups_;           // known only while the source lists none
  SyncFindings findings_;
};

// Lowers the offsets of all local groups to `limits`, and removes their leader epochs, which a log forgets when it is copied
// again. It can be repeated. At a failback, share groups also lose their delivery state. Returns those that have members, whose
// offsets it cannot change.
Task<Result<std::vector<std::string>>> lower_local_offsets(client::Cluster& local, PartitionOffsets limits, bool is_failback,
                                                           runtime::StopToken stop);

}  // namespace weir::mirror
