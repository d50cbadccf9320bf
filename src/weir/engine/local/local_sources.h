// Runs a task for each source with a connector in the directory of this process.
//
// Owner: LocalDeployment. All non-const functions are called under the DDL lock.
//
// Invariants:
// - A source has at most one task, which is stopped before its successor starts.
// - DROP removes the remote resources before the source is removed from the file `objects`, so a crash cannot leave them
//   unnoticed. The topics are deleted afterwards, the checkpoint last.
#pragma once

#include "weir/engine/connector/connector_sources.h"
#include "weir/engine/connector/running_source.h"

namespace weir::engine {

class LocalSources {
 public:
  LocalSources(EngineContext& context, const ObjectStore& store) : context_(context), store_(store) {}

  std::optional<connect::Status> status(std::string_view name) const;
  // Stops the changed sources, and removes the remote resources of the dropped ones. Returns the topics that become obsolete.
  Task<std::vector<std::string>> begin_change(DdlChange change);
  // After the change is stored: deletes those topics, adjusts the tasks, and executes RESUME and SNAPSHOT.
  Task<Result<void>> end_change(std::vector<std::string> obsolete, DdlChange change);
  // Starts and stops tasks to match the stored objects.
  Task<void> reconcile();
  Task<void> stop_all();

 private:
  EngineContext& context_;
  const ObjectStore& store_;
  std::map<std::string, std::unique_ptr<RunningSource>, std::less<>> sources_;
};

}  // namespace weir::engine
