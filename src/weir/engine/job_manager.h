// The running jobs: starts, replaces and stops them so that they match the stored objects.
//
// Owner    Engine, on its shard. All functions but serving() are called under the DDL lock.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/alert/courier.h"
#include "weir/engine/object_store.h"
#include "weir/engine/running_job.h"

namespace weir::engine {

class JobManager {
 public:
  JobManager(EngineContext& context, const ObjectStore& store)
      : context_(context), store_(store), courier_(context.env, context.options.sender) {}

  // The job that serves reads of an object. Null if it has none, or while it starts. Not valid after a co_await.
  RunningJob* serving(std::string_view name) const;

  // `unauthorized`: jobs that start paused, with the reason.
  Task<Result<void>> start_stored(std::map<uint64_t, Error> unauthorized);
  Task<void> stop_all();

  // `paused`: why it must not run.
  Task<Result<void>> start_job(uint64_t id, std::vector<streams::SourceDefinition> sources, std::vector<PartDefinition> parts,
                               std::optional<Error> paused = {});
  // Also deletes its state.
  Task<void> remove_job(uint64_t id);
  // After the objects have changed: adjusts the other jobs, then lets `new_job` write to its sinks.
  Task<void> follow_objects(uint64_t new_job);
  // Retires views whose successors have caught up.
  Task<void> finish_replacements();
  // Pauses these jobs and resumes the others.
  Task<void> pause_only(std::map<uint64_t, Error> unauthorized, runtime::StopToken stopping);

 private:
  std::string job_dir(uint64_t id) const;
  Task<void> restart_job(uint64_t id, std::vector<PartDefinition> parts);
  // Gives the job the parts that the objects assign to it, and those that still serve.
  Task<void> adjust_job(uint64_t id);

  EngineContext& context_;
  const ObjectStore& store_;
  alert::Courier courier_;
  std::map<uint64_t, std::unique_ptr<RunningJob>> jobs_;
  // The job that serves a view. It differs from the view's entry while that job catches up.
  std::map<std::string, uint64_t, std::less<>> served_by_;
};

}  // namespace weir::engine
