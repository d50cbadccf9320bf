// Reconciles the running jobs with the stored objects.
//
// Owner: Engine, on its shard. While the state is in the directory, all non-const functions are called under the DDL lock. Once
// it is shared, changes go to Failover, whose scheduler adopts and removes the jobs that this process owns at any time.
//
// Invariants:
// - A change is atomic: the state of new jobs is written, then the file `objects` is replaced, then jobs start and obsolete state
//   is removed. Startup removes the directories that the file does not name.
// - A job starts only after the jobs that it replaces have stopped, so a sink never has two writers.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "weir/alert/dispatcher.h"
#include "weir/engine/catalog/object_store.h"
#include "weir/engine/job/running_job.h"

namespace weir::engine {

// Objects whose owners lack a permission, with the reason.
using Unauthorized = std::map<std::string, Error, std::less<>>;

struct RenamePlan;  // rename_plan.h

// Whether a job can continue from the tables of the other. Pauses are ignored.
bool has_same_dataflows(const JobSpec& a, const JobSpec& b);
// Whether a job that was started needs no restart to become `wanted`.
bool can_keep_running(const RunningJob& job, const JobSpec& wanted);

class JobManager {
 public:
  JobManager(EngineContext& context, ObjectStore& store);
  ~JobManager();

  // The job that serves reads of an object, or null if there is none or it is still starting. It may be a follower; see
  // Failover::ensure_readable(). A co_await invalidates the pointer.
  const RunningJob* serving(std::string_view name) const;
  // The status of an object. The `failure` field is also set if the object is invalid or its new definition has stopped.
  streams::JobStatus status(std::string_view name) const;
  // The jobs that this process owns.
  const std::map<uint64_t, std::unique_ptr<RunningJob>>& jobs() const { return jobs_; }
  const Objects& objects() const { return store_.objects(); }
  streams::TopicReaders& readers() { return *readers_; }
  const ConnectorSources& sources() const { return *context_.sources; }
  const SystemViews& system_views() const { return *context_.system_views; }
  const JobReports& reports() const { return *context_.reports; }
  bool has_failed_job() const { return has_failed_job_; }
  // The number of times that a job was opened.
  uint64_t opened_jobs() const { return opened_jobs_; }

  Task<Result<void>> start_stored(Unauthorized unauthorized);
  // Stops the jobs of the directory, and leaves their logs.
  Task<void> stop_all();
  // Call it after all jobs have stopped.
  Task<void> close();

  // Stores `next` and adjusts the jobs. `fresh` names the dataflows that start without state. After an error nothing has changed.
  Task<Result<void>> commit(Objects next, Names new_dataflows = {});
  // Like commit(), for renamed objects. The affected jobs stop while their logs are copied.
  Task<Result<void>> commit_renames(RenamePlan* plan);
  // Reopens the job from its last stored epoch.
  Task<void> restart(uint64_t id);
  // Pauses these objects and their readers in the same job, and resumes all others.
  Task<Result<void>> set_unauthorized(Unauthorized unauthorized);
  // Makes desired_jobs() pause the whole jobs of these objects, until the next set_unauthorized() splits them.
  void note_unauthorized(Unauthorized unauthorized);

  std::string job_dir(uint64_t id) const;
  std::unique_ptr<RunningJob> make_job(JobStorage storage, JobSpec spec);
  std::map<uint64_t, JobSpec> desired_jobs() const;
  // Starts a job that has been opened.
  void adopt(uint64_t id, std::unique_ptr<RunningJob> job);
  // Destroys a job that has stopped.
  void remove(uint64_t id);
  // Connects each job's inputs to the views that currently serve reads, and notes whether a job has failed. Called after each
  // change of the jobs, and when one has caught up or failed.
  void connect_inputs();

 private:
  bool is_shared() const;
  Task<Result<void>> remove_unused_directories();
  Task<Result<void>> write_new_jobs(const Objects* next, const Names* new_dataflows);
  Task<Result<void>> write_renamed_jobs(const RenamePlan* plan);
  Task<Result<void>> write_inherited_state(uint64_t id, JobSpec spec);
  Task<void> stop_job(uint64_t id);
  Task<void> reconcile();
  void destroy_job(uint64_t id);
  Task<void> open_job(uint64_t id, JobSpec spec);

  EngineContext& context_;
  ObjectStore& store_;
  alert::Dispatcher dispatcher_;
  std::unique_ptr<streams::TopicReaders> readers_;
  std::map<uint64_t, std::unique_ptr<RunningJob>> jobs_;
  Unauthorized unauthorized_;
  bool needs_authorization_split_ = false;
  bool has_failed_job_ = false;
  uint64_t opened_jobs_ = 0;
};

}  // namespace weir::engine
