// Executes statements and reads against the objects that the members of a cluster or a group share. A statement only changes the
// catalog; the owners of the jobs and sources apply it, and the statement waits for them.
#pragma once

#include "weir/engine/failover/awaited_change.h"
#include "weir/engine/failover/failover.h"
#include "weir/engine/failover/job_health.h"
#include "weir/engine/job/deployment.h"

namespace weir::engine {

class SharedDeployment final : public Deployment {
 public:
  SharedDeployment(EngineContext& context, ObjectStore& store, Privileges& privileges, JobManager& jobs, Failover& failover)
      : Deployment(context, store, jobs), privileges_(privileges), failover_(failover) {}

  Task<void> begin() override;
  Task<Result<bool>> accept_startup_file(std::string* unit, std::string_view sql) override;
  Task<Result<OldestRelease>> oldest_release() override;
  Result<void> check(DdlChange change) override;
  Task<Result<void>> apply(DdlChange change) override;
  Task<Result<void>> end(StatementResult* last) override;
  Task<Result<void>> commit(Objects next) override;
  Task<void> maintain(runtime::StopToken stopping) override;
  Task<void> restart(uint64_t job) override { co_return failover_.scheduler().restart(job); }
  uint64_t revision() const override { return failover_.revision(); }
  Task<void> refresh() override;
  Task<Result<void>> require_current(runtime::StopToken stop) override;
  Task<bool> should_bind_again(uint64_t revision, Error* error) override;
  bool has_separate_nodes() const override { return false; }
  Task<Redirects> redirects_for(const auth::Caller* /*caller*/) override { co_return Redirects(); }
  Task<Result<StatementResult>> execute_job_statement(const sql::Prepared* statement, const Request* request) override;
  Task<void> load(std::vector<std::string> names, Duration time_max, runtime::StopToken stop) override;
  Result<void> check_loaded(std::string_view name) const override;
  void keep_loaded(std::string_view name) override;
  const ObjectReport* published(uint64_t job, std::string_view name) const override { return reports_.published(job, name); }
  Task<const JobSpec*> request_report(uint64_t job, std::string flushed_sink, runtime::StopToken stop) override {
    return reports_.request_report(job, std::move(flushed_sink), stop);
  }
  std::optional<connect::Status> source_status(std::string_view name) const override { return reports_.source_status(name); }
  JobHealth job_health(uint64_t job) const override { return health_of_job(failover_, job); }
  JobHealth source_health(std::string_view name) const override { return health_of_source(failover_, name); }
  JobSummaries job_summaries() const override;
  std::string catalog_warning() const override;
  bool uses_remote_files(std::string_view name, const streams::ConnectorOptions& options) const override;

 private:
  // Waits while a job that `next` changes is getting its first state, which a further split or takeover needs.
  Task<void> wait_for_first_states(const Objects* next);
  const RunningJob* follower(uint64_t job) const override;
  Task<Result<void>> store_renames(RenamePlan* plan) override;
  Task<void> reconcile() override { co_return failover_.scheduler().update_specs(revision(), store_.take_changed_jobs()); }
  const CatalogState& catalog() const { return failover_.catalog().latest(); }

  Privileges& privileges_;
  Failover& failover_;
  JobReports& reports_ = failover_.reports();
  // Of the text that holds the DDL lock: the revision before its first change, and the changes that it has stored.
  uint64_t first_job_ = 0;  // the first that the current text may add
  uint64_t first_revision_ = 0;
  std::vector<AwaitedChange> awaited_;
};

}  // namespace weir::engine
