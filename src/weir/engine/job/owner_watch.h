// Pauses the objects whose owners have lost a permission, and resumes them. After a change of the ACLs or the users, the jobs
// that have owners wait for the next check (EngineContext::owner_check).
//
// Owner: DdlExecutor, which calls it under the DDL lock.
#pragma once

#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment.h"

namespace weir::engine {

class OwnerWatch {
 public:
  OwnerWatch(EngineContext& context, Privileges& privileges, CurrentDeployment deployment)
      : context_(context), privileges_(privileges), deployment_(deployment) {}

  // Does nothing unless a check is due.
  Task<void> check();
  // For a series of statements, which leaves no time for check().
  Task<void> check_after_acl_change();
  // An edit can leave an object on a definition that its owner may not read.
  Task<void> check_after_edit(const Objects* objects);

 private:
  bool has_acl_change() const;

  EngineContext& context_;
  Privileges& privileges_;
  CurrentDeployment deployment_;
  MonoTime next_check_;
};

}  // namespace weir::engine
