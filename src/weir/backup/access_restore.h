// Restores the users, roles, ACLs and quotas of a backup.
//
// Owner: one task.
//
// Invariants: denials are stored before permissions, permissions before users, and all of these before the first topic. An
// interrupted restore therefore exposes nothing. Quotas come last, because they would throttle the restore.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/backup/access_plan.h"
#include "weir/backup/manifest.h"
#include "weir/backup/run.h"

namespace weir::backup {

class AccessRestore {
 public:
  // The arguments outlive the object.
  AccessRestore(ClientContext& context, const RestoreArgs& args, const Manifest& manifest)
      : context_(context), args_(args), manifest_(manifest) {}

  // Compares the backup with the cluster, and changes nothing. Errors: those of read_saved_access() and read_access().
  Task<Result<void>> prepare();
  // Errors: kPolicyViolation if the user must choose, or may not read the cluster's users.
  Result<void> check() const;
  Task<Result<void>> restore_permissions();
  Task<Result<void>> restore_quotas();

  const AccessPlan& plan() const { return plan_; }

 private:
  Task<Result<void>> mark_removed_users();
  Task<Result<void>> create_acls(int8_t permission);

  ClientContext& context_;
  const RestoreArgs& args_;
  const Manifest& manifest_;
  AccessPlan plan_;
  std::string obstacle_;  // why not even --merge-users can restore them
};

}  // namespace weir::backup
