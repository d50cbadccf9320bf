// Stores the objects and their state in the directory of this process, and runs all jobs and sources here. Nodes of one cluster
// that do so share only the names of their objects.
//
// Invariants:
// - A change is atomic: the state of new jobs is written, then the file `objects` is replaced, then jobs start and obsolete state
//   is removed. Startup removes the directories that the file does not name.
// - A job starts only after the jobs that it replaces have stopped, so a sink never has two writers.
// - The set of jobs changes only under the DDL lock. No statement gets that lock while a job is deferred.
#pragma once

#include <deque>

#include "weir/engine/catalog/privileges.h"
#include "weir/engine/job/deployment.h"
#include "weir/engine/local/cluster_catalog.h"
#include "weir/engine/local/local_sources.h"

namespace weir::engine {

class LocalDeployment final : public Deployment {
 public:
  LocalDeployment(EngineContext& context, ObjectStore& store, Privileges& privileges, JobManager& jobs)
      : Deployment(context, store, jobs), privileges_(privileges) {}

  // Starts the stored objects. The directory exists. With `defers_large_jobs`, load_deferred_jobs() must follow.
  Task<Result<void>> start(bool defers_large_jobs = false);
  // Opens them from the smallest to the largest. Each can be read as soon as it is open.
  Task<void> load_deferred_jobs();
  bool has_deferred_jobs() const { return !deferred_jobs_.empty(); }
  // Stops the objects, and rejects changes until the next start().
  Task<void> stop(bool saves_spill_caches = false);
  bool is_stopped() const { return is_stopped_; }
  void set_nodes(std::set<BrokerId> nodes) { cluster_catalog_.set_nodes(std::move(nodes)); }

  Result<void> check_changeable() const override;
  Task<void> update_hold() override;
  Task<Result<void>> reserve_names(const ObjectsFile* next) override;
  Task<Result<void>> apply(DdlChange change) override;
  Task<Result<void>> end(StatementResult* last) override;
  Task<Result<void>> commit(Objects next) override { return commit(std::move(next), {}); }
  Task<void> restart(uint64_t job) override;
  Task<void> maintain(runtime::StopToken stopping) override;
  bool has_separate_nodes() const override { return cluster_catalog_.has_other_nodes(); }
  Task<Redirects> redirects_for(const auth::Caller* caller) override;
  Task<Result<StatementResult>> execute_job_statement(const sql::Prepared* statement, const Request* request) override;
  std::optional<connect::Status> source_status(std::string_view name) const override { return sources_.status(name); }
  JobSummaries job_summaries() const override;
  JobHealth job_health(uint64_t job) const override;
  Task<void> load(std::vector<std::string> names, Duration time_max, runtime::StopToken stop) override;
  Task<void> wait_for_start() override;
  Result<void> check_loaded(std::string_view name) const override;

 private:
  Task<Result<void>> store_renames(RenamePlan* plan) override;
  Task<void> reconcile() override;
  // `new_dataflows` start without state.
  Task<Result<void>> commit(Objects next, Names new_dataflows);
  // Stores `next` if the state of its new jobs was `written`.
  Task<Result<void>> store_objects(Result<void> written, Objects next);
  Task<Result<void>> remove_unused_directories();
  Task<Result<void>> write_new_jobs(const Objects* next, const Names* new_dataflows);
  Task<Result<void>> write_renamed_jobs(const RenamePlan* plan);
  Task<Result<void>> write_state_from(const JobOrigin* origin, uint64_t id, JobSpec spec);
  Task<Result<void>> write_inherited_state(uint64_t id, JobSpec spec);
  Task<void> stop_job(uint64_t id);
  // Moves jobs from `wanted` to deferred_jobs_.
  Task<void> defer_large_jobs(std::map<uint64_t, JobSpec>* wanted);
  bool is_deferred(uint64_t job) const;
  // Does nothing if the published claims are up to date.
  Task<Result<void>> publish_names(Duration time_max, runtime::StopToken stopping);

  Privileges& privileges_;
  LocalSources sources_{context_, store_};
  ClusterCatalog cluster_catalog_{context_.env, context_.cluster, context_.options.membership};
  JobIds stopped_jobs_;             // those that the next reconcile() starts, even if they are unchanged
  bool defers_large_jobs_ = false;  // in the next reconcile()
  std::deque<uint64_t> deferred_jobs_;
  // For the next reconcile(): the tables of renamed jobs, by their new numbers.
  std::map<uint64_t, std::shared_ptr<const streams::RetainedState>> renamed_states_;
  MonoTime next_publish_at_;
  bool is_stopped_ = false;
};

}  // namespace weir::engine
