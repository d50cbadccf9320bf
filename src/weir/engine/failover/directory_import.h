// Opens the engine's directory, and moves its objects into the shared catalog once the members of a cluster or a group share one.
//
//   jobs run from the directory --marker, stop--> stopped --merged--> shared (Failover is active)
//                ^----------------- not merged -----+
//
// Owner: Engine, on its shard. Its functions are called under the DDL lock.
//
// Invariants:
// - The jobs of the directory start only when it is certain that the catalog does not have their objects.
// - While a merge may have been stored, the file `objects` is a marker, which earlier releases reject.
// - The log of a job is deleted only when no job of the catalog has yet to copy it.
#pragma once

#include <string>

#include "weir/engine/local/local_deployment.h"

namespace weir::engine {

struct DirectoryObjects;  // catalog_merge.h

class Failover;

class DirectoryImport final : public DeploymentSelector {
 public:
  DirectoryImport(EngineContext& context, ObjectStore& store, LocalDeployment& local, Deployment& shared, Failover& failover)
      : context_(context), store_(store), local_(local), shared_(shared), failover_(failover) {}

  CurrentDeployment current() const override { return CurrentDeployment(current_); }

  // Errors: those of ObjectStore::open(); 55000 if the directory belongs to a cluster or to another group.
  Task<Result<void>> open();
  // Imports the objects if that is due, and deletes the logs that have been copied.
  Task<void> maintain(runtime::StopToken stop) override;
  // Imports the objects if that is due, also if the last attempt was a moment ago.
  Task<void> before_change() override;

 private:
  bool is_due() const;
  DirectoryObjects directory() const;
  Task<Result<void>> check_group(bool is_shared);
  Task<void> attempt(runtime::StopToken stop);
  // Sets `*is_absent` if the catalog certainly does not have the objects after an error.
  Task<Result<void>> merge(bool* is_absent, runtime::StopToken stop);
  Task<Result<void>> write_marker();
  Task<Result<void>> start_local(bool defers_large_jobs = false);
  Task<void> switch_to_shared();
  // Removes the marker, and starts the jobs if they are stopped.
  Task<Result<void>> resume();
  Task<void> remove_copied_logs();

  EngineContext& context_;
  ObjectStore& store_;
  LocalDeployment& local_;  // stopped while it is unknown whether the catalog has its objects
  Deployment& shared_;
  Failover& failover_;
  Deployment* current_ = &local_;
  bool has_marker_ = false;
  MonoTime next_attempt_;
  bool may_have_logs_ = true;
  uint64_t cleaned_revision_ = 0;  // CatalogState::revision at the last remove_copied_logs()
};

}  // namespace weir::engine
