// Holds the jobs that run in this process, and connects them to each other. The deployment decides which these are.
//
// Owner: Engine, on its shard.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "weir/alert/delivery/dispatcher.h"
#include "weir/engine/catalog/object_store.h"
#include "weir/engine/job/running_job.h"

namespace weir::engine {

// Whether a job can continue from the tables of the other. Pauses are ignored.
bool has_same_dataflows(const JobSpec& a, const JobSpec& b);
// Whether a job that was started needs no restart to become `wanted`.
bool can_keep_running(const RunningJob& job, const JobSpec& wanted);

class JobManager {
 public:
  JobManager(EngineContext& context, const ObjectStore& store, SystemViews& system_views);
  ~JobManager();

  const std::map<uint64_t, std::unique_ptr<RunningJob>>& jobs() const { return jobs_; }
  // Null unless the job runs here. A co_await invalidates the pointer.
  RunningJob* find(uint64_t id) const;
  const Objects& objects() const { return store_.objects(); }
  streams::TopicReaders& readers() { return *readers_; }
  SystemViews& system_views() const { return system_views_; }
  bool has_failed_job() const { return has_failed_job_; }
  // The number of times that a job was opened.
  uint64_t opened_jobs() const { return opened_jobs_; }
  // The jobs that were added since the last call.
  JobIds take_added_jobs() { return std::exchange(added_jobs_, {}); }

  // Stops and removes all jobs, and leaves their logs.
  Task<void> stop_all(bool saves_spill_caches = false);
  // Call it after all jobs have stopped.
  Task<void> close();

  std::string job_dir(uint64_t id) const;
  std::unique_ptr<RunningJob> make_job(JobStorage storage, JobSpec spec);
  // Those of `ids` that have objects. A job with an object in ObjectStore::unauthorized() is paused as a whole.
  std::map<uint64_t, JobSpec> desired_jobs(const JobIds& ids) const;
  // Adds a job that has been opened.
  void add(uint64_t id, std::unique_ptr<RunningJob> job);
  // Destroys a job that has stopped.
  void remove(uint64_t id);
  // Connects each job's inputs to the views that currently serve reads, and notes whether a job has failed. Called after each
  // change of the jobs, and when one has caught up or failed.
  void connect_inputs();

 private:
  EngineContext& context_;
  const ObjectStore& store_;
  SystemViews& system_views_;
  alert::Dispatcher dispatcher_;
  std::unique_ptr<streams::TopicReaders> readers_;
  std::map<uint64_t, std::unique_ptr<RunningJob>> jobs_;
  bool has_failed_job_ = false;
  uint64_t opened_jobs_ = 0;
  JobIds added_jobs_;
};

}  // namespace weir::engine
