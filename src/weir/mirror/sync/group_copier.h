// Copies the committed offsets of a source's groups. The local group coordinator rejects them for a group that is used here.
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

  std::set<std::string> copied_;
  SyncFindings findings_;
};

// Lowers the offsets of all local groups to `limits`, and removes their leader epochs, which a log forgets when it is copied
// again. It can be repeated. Returns the share groups, whose offsets it cannot change.
Task<Result<std::vector<std::string>>> lower_local_offsets(client::Cluster& local, PartitionOffsets limits,
                                                           runtime::StopToken stop);

}  // namespace weir::mirror
