// Supervises running jobs: isolates the dataflows that made a job fail, resumes dataflows that a memory limit stopped,
// reopens jobs that a full disk kept from opening, and retires the previous and saved versions of replaced views.
//
// Owner: DdlExecutor, which calls it periodically under the DDL lock.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "weir/engine/job/deployment.h"

namespace weir::engine {

class JobSupervisor {
 public:
  JobSupervisor(EngineContext& context, const ObjectStore& store, CurrentDeployment deployment)
      : context_(context), store_(store), deployment_(deployment) {}

  Task<void> check();

 private:
  struct Postponement {
    MonoTime next;
    Duration delay{};

    void extend(MonoTime now);
  };

  // The desired objects, or nullopt if nothing needs to change.
  std::optional<Objects> next_objects();
  // A job that could not be opened for lack of disk space, and whose next attempt is due.
  std::optional<uint64_t> job_to_reopen();
  void isolate_failure(uint64_t id, const RunningJob& job, Objects& next);
  void pause_for_memory(uint64_t id, const RunningJob& job, const streams::OverLimit& over, Objects& next);
  // Pauses the saved versions of this process that no sink or alert reads.
  void pause_saved_versions(Objects& next);
  // Whether a memory limit stopped the object and the per-object limit now allows it to run.
  bool is_waiting_for_budget(const ObjectEntry& entry) const;
  bool can_resume(const ObjectEntry& entry) const;
  bool fits_without_saved_versions(const ObjectEntry& entry) const;
  uint64_t bytes_to_resume(const ObjectEntry& entry) const;
  bool is_replacement_stuck(const ObjectEntry& entry) const;
  bool has_stored_backlog(const ObjectEntry& entry);
  bool is_replacement_ready(uint64_t id);

  EngineContext& context_;
  const ObjectStore& store_;
  const CurrentDeployment deployment_;
  const JobManager& jobs_ = deployment_->jobs();
  std::set<uint64_t> handled_failures_;                           // failed jobs that cannot be split further
  std::map<std::string, Postponement, std::less<>> resumptions_;  // the backoff of each object that a memory limit stopped
  std::map<uint64_t, Postponement> reopenings_;                   // the backoff of each job that a full disk keeps from opening
  std::map<uint64_t, uint64_t> caught_up_epochs_;                 // of the jobs whose replacements wait to become durable
  std::map<std::string, uint64_t> backlog_epochs_;                // in which an object that was unauthorized has caught up
  MonoTime retry_at_;                                             // when to retry a change that could not be stored
};

}  // namespace weir::engine
