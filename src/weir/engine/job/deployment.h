// Where the objects and their state are stored, and where their jobs run: in the directory of this process
// (local/local_deployment.h), or in topics that the members of a cluster or a group share (failover/shared_deployment.h).
//
// It has three interfaces, each of which extends the previous one: DeploymentStatus, DeploymentReads, and Deployment, which adds
// the changes. A caller takes the first that is sufficient.
//
// Owner: Engine, on its shard. The defaults are those of a process that runs all of its jobs.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/rename_plan.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/oldest_release.h"

namespace weir::engine {

// A planned DDL text.
struct DdlChange {
  ChangePlan& plan;
  const std::vector<sql::Prepared>& statements;
  std::vector<StatementResult>& results;  // they receive the warnings
  const std::string& unit;
  std::string_view sql;  // as it was sent
};

class Deployment : public DeploymentReads {
 public:
  using DeploymentReads::DeploymentReads;

  // The steps of a DDL text, in this order and under the DDL lock. After kConcurrentTransactions they are repeated.
  //
  // Makes the objects current.
  virtual Task<void> begin() { co_return; }
  // For a file that is loaded at startup. Returns false if it is to be skipped, and may choose another unit.
  virtual Task<Result<bool>> accept_startup_file(std::string* /*unit*/, std::string_view /*sql*/) { co_return true; }
  // Errors: kUnavailable while nothing may run or change; 55000 while SQL is on hold.
  virtual Result<void> check_changeable() const;
  // Among the processes that read the objects. Errors: kUnavailable if that is unknown.
  virtual Task<Result<OldestRelease>> oldest_release() { co_return OldestRelease::kCurrent; }
  // Changes nothing but the results, so it is part of a dry run.
  virtual Result<void> check(DdlChange /*change*/) { return {}; }
  // Errors: 42P07 if another node has a name that `next` adds.
  virtual Task<Result<void>> reserve_names(const ObjectsFile* /*next*/) { co_return Result<void>(); }
  // Stores the change, and makes the jobs, sinks and sources follow it. Its topics exist. Both consume the plan.
  virtual Task<Result<void>> apply(DdlChange change) = 0;
  Task<Result<void>> rename(RenamePlan* plan);
  // Releases the DDL lock, and waits until the text has taken effect everywhere. `last` is null after an error.
  virtual Task<Result<void>> end(StatementResult* last) = 0;

  // Other changes, under the DDL lock.
  //
  // Stores `next`, which has no new dataflows, and adjusts the jobs. After an error nothing has changed.
  virtual Task<Result<void>> commit(Objects next) = 0;
  // Reopens a job of this process from its last stored epoch.
  virtual Task<void> restart(uint64_t job) = 0;
  // Pauses these objects and their readers in the same job, and resumes all others.
  Task<Result<void>> set_unauthorized(Unauthorized unauthorized);
  // Stops or starts the jobs if the hold has changed.
  virtual Task<void> update_hold();
  virtual Task<void> maintain(runtime::StopToken /*stopping*/) { co_return; }

  // Without the DDL lock.
  //
  // Whether other nodes may have objects that this one lacks.
  virtual bool has_separate_nodes() const = 0;
  // ALTER JOB or RESTORE CATALOG. Errors: 55000; 42704 for an unknown job or member; kTopicAuthorizationFailed.
  virtual Task<Result<StatementResult>> execute_job_statement(const sql::Prepared* statement, const Request* request) = 0;

 protected:
  virtual Task<Result<void>> store_renames(RenamePlan* plan) = 0;
  // Adjusts the jobs to JobManager::desired_jobs().
  virtual Task<void> reconcile() = 0;
  // The objects, with those of ObjectStore::unauthorized() and their readers in jobs of their own.
  Objects with_unauthorized_isolated() const;

  // The revision() at which the unauthorized objects were last isolated.
  std::optional<uint64_t> isolated_revision_ = 0;
};

using CurrentDeployment = Current<Deployment>;

// Chooses the deployment. Called under the DDL lock.
class DeploymentSelector {
 public:
  virtual ~DeploymentSelector() = default;
  virtual CurrentDeployment current() const = 0;
  virtual Task<void> before_change() = 0;
  virtual Task<void> maintain(runtime::StopToken stop) = 0;
};

}  // namespace weir::engine
