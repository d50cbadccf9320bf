// Where the objects and their state are stored, and where their jobs run: in the directory of this process
// (local/local_deployment.h), or in topics that the members of a cluster or a group share (failover/shared_deployment.h).
//
// Owner: Engine, on its shard. The defaults are those of a process that runs all of its jobs.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/catalog/rename_plan.h"
#include "weir/engine/job/job_manager.h"
#include "weir/engine/job/job_report.h"
#include "weir/engine/job_summary.h"
#include "weir/engine/request.h"

namespace weir::engine {

// The time for loading the rows of the views that a statement reads.
inline constexpr Duration kLoadTimeMax = 5min;
// The same for a request that cannot be canceled, or that delays others. Loading continues afterwards.
inline constexpr Duration kShortLoadTimeMax = 10s;

struct JobHealth {
  enum class State : uint8_t {
    kRunning,     // its objects may still be paused or stopped
    kStarting,    // its owner does not run it yet
    kUnassigned,  // it has no owner that is alive
    kUnknown,     // the group or the reports cannot be read
  };
  State state = State::kRunning;
  std::string owner = {};
  std::string problem = {};  // a clause that names no object: "its job has no owner: ..."; empty if there is none
};

// A planned DDL text.
struct DdlChange {
  ChangePlan& plan;
  const std::vector<sql::Prepared>& statements;
  std::vector<StatementResult>& results;  // they receive the warnings
  const std::string& unit;
  std::string_view sql;  // as it was sent
};

// Maps a name to an error message that names the node which has the object.
using Redirects = std::map<std::string, std::string, std::less<>>;
// If `error` reports an undefined relation that another node owns, replaces its summary and hint with the redirect and keeps the
// quoted line and caret. Returns any other error unchanged.
Error with_redirect(const Error& error, const Redirects& redirects);

class Deployment {
 public:
  Deployment(EngineContext& context, ObjectStore& store, JobManager& jobs) : context_(context), store_(store), jobs_(jobs) {}
  virtual ~Deployment() = default;

  JobManager& jobs() const { return jobs_; }
  const Objects& objects() const { return store_.objects(); }

  // The steps of a DDL text, in this order and under the DDL lock. After kConcurrentTransactions they are repeated.
  //
  // Makes the objects current.
  virtual Task<void> begin() { co_return; }
  // For a file that is loaded at startup. Returns false if it is to be skipped, and may choose another unit.
  virtual Task<Result<bool>> accept_startup_file(std::string* /*unit*/, std::string_view /*sql*/) { co_return true; }
  // Errors: kUnavailable while nothing may run or change.
  virtual Result<void> check_changeable() const { return {}; }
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
  virtual Task<void> maintain(runtime::StopToken /*stopping*/) { co_return; }

  // Statements that do not take the DDL lock.
  //
  // Differs after another process has changed the objects.
  virtual uint64_t revision() const { return 0; }
  // Reads such changes before objects are listed, unless that takes long.
  virtual Task<void> refresh() { co_return; }
  // Applies all such changes, before rows are written. Errors: kUnavailable, kCancelled.
  virtual Task<Result<void>> require_current(runtime::StopToken /*stop*/) { co_return Result<void>(); }
  // Call it after a statement that was bound with the objects of `revision` has failed. Adds a hint to the error if it cannot be
  // determined whether they are current.
  virtual Task<bool> should_bind_again(uint64_t /*revision*/, Error* /*error*/) { co_return false; }
  // Whether other nodes may have objects that this one lacks.
  virtual bool has_separate_nodes() const = 0;
  // Those objects, as far as the caller may describe them. Empty if the cluster does not respond in time.
  virtual Task<Redirects> redirects_for(const auth::Caller* caller) = 0;
  // Calls sql::prepare, which `request` can cancel, and adds a redirect to its error.
  Task<Result<std::vector<sql::Prepared>>> prepare(std::string_view sql, sql::Catalog* catalog, const auth::Caller* caller,
                                                   const Request* request, std::vector<columnar::Type>* parameters = nullptr,
                                                   columnar::TimestampUs now = 0);
  // ALTER JOB or RESTORE CATALOG. Errors: 55000; 42704 for an unknown job or member; kTopicAuthorizationFailed.
  virtual Task<Result<StatementResult>> execute_job_statement(const sql::Prepared* statement, const Request* request) = 0;

  // Reading rows.
  //
  // Waits until each object is served by a job that is open or has failed to open, unless check_loaded() can already tell that
  // this will not happen. Names without a job are ignored.
  virtual Task<void> load(std::vector<std::string> /*names*/, Duration /*time_max*/, runtime::StopToken /*stop*/) { co_return; }
  // Errors: kUnavailable if this process does not have the state of the object; 55000 if none will until a member returns.
  virtual Result<void> check_loaded(std::string_view /*name*/) const { return {}; }
  // Keeps the job of an object open at this process, as after a read.
  virtual void keep_loaded(std::string_view /*name*/) {}
  // The job that serves reads of an object, which may be a follower. Null if there is none or it is still starting.
  const RunningJob* serving(std::string_view name) const;

  // Status. A co_await invalidates the pointers.
  //
  // The `failure` field is also set if the object is invalid or its new definition has stopped.
  streams::JobStatus status(std::string_view name) const;
  // What the owner, or else the last owner, has published. Null if this process runs the job, or if nothing is known.
  virtual const ObjectReport* published(uint64_t /*job*/, std::string_view /*name*/) const { return nullptr; }
  // The same, for the job that serves the object.
  const ObjectReport* remote_report(std::string_view name) const;
  // That, or the report of the job that runs here. Nullopt unless the job has a dataflow for the object.
  std::optional<ObjectReport> report(std::string_view name) const;
  // Makes another process store what the job has computed, and publish a report that reflects all changes that the upstream views
  // had at the time of the call. Returns the job's spec, or null if there is no report after a few seconds.
  virtual Task<const JobSpec*> request_report(uint64_t /*job*/, runtime::StopToken /*stop*/) { co_return nullptr; }
  // Nullopt unless `name` is a source with a connector. If it is paused, its first warning is the reason: "paused by a user".
  virtual std::optional<connect::Status> source_status(std::string_view name) const = 0;
  virtual JobHealth job_health(uint64_t /*job*/) const { return {.owner = member()}; }
  virtual JobHealth source_health(std::string_view /*name*/) const { return {.owner = member()}; }
  // Jobs come by number, then sources. The replica counts are unknown.
  virtual JobSummaries job_summaries() const = 0;
  // Why objects cannot be changed; otherwise empty.
  virtual std::string catalog_warning() const { return ""; }
  // Whether the connector of the object would use the files of another process.
  virtual bool uses_remote_files(std::string_view /*name*/, const streams::ConnectorOptions& /*options*/) const { return false; }
  std::string member() const { return context_.options.member_name(); }

 protected:
  virtual const RunningJob* follower(uint64_t /*job*/) const { return nullptr; }
  virtual Task<Result<void>> store_renames(RenamePlan* plan) = 0;
  // Adjusts the jobs to JobManager::desired_jobs().
  virtual Task<void> reconcile() = 0;
  // The objects, with those of ObjectStore::unauthorized() and their readers in jobs of their own.
  Objects with_unauthorized_isolated() const;

  EngineContext& context_;
  ObjectStore& store_;
  JobManager& jobs_;
  // The revision() at which the unauthorized objects were last isolated.
  std::optional<uint64_t> isolated_revision_ = 0;
};

// Refers to the deployment that is in use. That changes at most once, under the DDL lock, and both outlive all calls.
class CurrentDeployment {
 public:
  explicit CurrentDeployment(Deployment* const& current) : current_(&current) {}
  Deployment* operator->() const { return *current_; }
  Deployment& operator*() const { return **current_; }

 private:
  Deployment* const* current_;
};

// Chooses the deployment. Called under the DDL lock.
class DeploymentSelector {
 public:
  virtual ~DeploymentSelector() = default;
  virtual CurrentDeployment current() const = 0;
  virtual Task<void> before_change() = 0;
  virtual Task<void> maintain(runtime::StopToken stop) = 0;
};

}  // namespace weir::engine
