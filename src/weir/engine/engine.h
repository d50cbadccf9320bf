// The SQL engine: manages sources, tables, views, alerts and sinks, runs the jobs that maintain them, and executes queries.
//
// Objects that are created together form one unit and run in one job, so their views are consistent with each other at every
// read. A named unit (a file) is replaced by the next unit of that name. Views whose plan is unchanged keep their state; the
// others are built alongside the old versions and replace them once they have caught up.
//
// Every call is made on behalf of a `caller` and is subject to that caller's ACLs. Objects that the caller may not describe
// appear not to exist. A job runs with the permissions of the owners of its objects, and is paused while a permission is missing.
//
// Owner: node, or `weir sql run`.
//
// Shard: runs on a dedicated shard. Other shards call in through runtime/shard.h and receive values.
//
// Format: the directory is created with the first object. It holds the file `objects` and one directory per job
// (streams/job/job.h).
//
// Errors: execute() returns kInvalidArgument, with the line, a caret and what was expected, or kTopicAuthorizationFailed. In both
// cases no statement of the text has taken effect.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/alert/firing/firing.h"
#include "weir/alert/firing/firing_filter.h"
#include "weir/client/cluster.h"
#include "weir/engine/engine_options.h"
#include "weir/engine/period_query.h"
#include "weir/engine/result_chunk.h"
#include "weir/engine/statement_result.h"
#include "weir/streams/memory_budget.h"

namespace weir::sql {
class Catalog;
}

namespace weir::engine {

struct DashboardQuery;  // dashboard_query.h
struct DashboardRows;
class EndpointAccess;  // endpoint_access.h
struct GenericPlan;    // generic_plan.h
struct JobSummaries;   // job_summary.h
struct ObjectStatus;   // object_status.h

class Engine {
 public:
  Engine(runtime::Environment& env, client::Cluster& cluster, EngineOptions options);
  ~Engine();

  // Locks the directory and restores its objects. run() loads the large jobs; reads of their objects, and DDL, wait for that.
  // Errors: kLocked, kDiskError, kMalformedFile.
  Task<Result<void>> open();
  Task<Result<void>> run(runtime::StopToken stop);

  // Executes a script of DDL statements, or a script of queries and writes. The two kinds cannot be mixed.
  Task<Result<std::vector<StatementResult>>> execute(std::string sql, ExecuteOptions options,
                                                     auth::Caller caller = internal_caller());
  Task<Result<std::vector<StatementResult>>> execute(std::string sql, std::string unit, auth::Caller caller = internal_caller()) {
    return execute(std::move(sql), ExecuteOptions{.unit = std::move(unit)}, std::move(caller));
  }
  // Starts a query and returns its first rows. With `prefers_log_order`, a small result without ORDER BY is returned in log
  // order; otherwise rows are returned as soon as they are found. Errors: kInvalidArgument if `sql` is not a single query.
  Task<Result<FetchedRows>> open_cursor(std::string sql, bool prefers_log_order, Duration max_wait = Duration::max(),
                                        auth::Caller caller = internal_caller(), std::shared_ptr<Request> request = {});
  // Returns the next rows as soon as some are ready, or none after `patience`. Errors: kNotFound after the last rows;
  // kTopicAuthorizationFailed, which ends the query, once a permission has been revoked.
  Task<Result<FetchedRows>> fetch(uint64_t cursor, Duration max_wait = Duration::max());
  // Whether the caller still has the permissions that the query of `request` needs. Errors: kTopicAuthorizationFailed.
  Task<Result<void>> authorize(std::shared_ptr<Request> request);
  // Cancels the query and discards its remaining rows.
  Task<void> close_cursor(uint64_t cursor);
  // Describes the result of the last statement of `sql` without executing it. `parameters` holds the types of $1, $2 and so on,
  // which may be unknown.
  Task<Result<StatementDescription>> describe(std::string sql, std::vector<columnar::Type> parameters,
                                              auth::Caller caller = internal_caller(), std::shared_ptr<Request> request = {});
  // Plans a lookup or a write for all values of its parameters, on behalf of the caller in `request`. Null without such a plan.
  Task<std::shared_ptr<const GenericPlan>> plan(std::string sql, size_t parameters, std::shared_ptr<Request> request);
  // Whether the objects and the caller's permissions are still those that `plan` was made with. Any shard may call it.
  bool is_current(const GenericPlan& plan) const;
  // Any shard may call it.
  EndpointAccess& endpoints();
  std::vector<ObjectStatus> objects() const;
  JobSummaries jobs() const;  // without replica counts
  streams::MemoryUsage memory_usage() const;
  Task<std::vector<ObjectStatus>> objects_for(auth::Caller caller);
  Task<JobSummaries> jobs_for(auth::Caller caller);
  // Updates EngineOptions::membership.
  void set_membership(ClusterMembership membership);

  struct ReadOrder {
    std::string column;
    bool descending = false;
  };
  struct ReadQuery {
    std::string view;
    std::vector<std::pair<std::string, std::string>> equals;  // column, text of the value
    std::vector<ReadOrder> order;
    size_t limit = 1000;
  };
  // Errors: kNotFound for an unknown view, naming the owning node or the closest name; kInvalidArgument for an unknown column or
  // a value of the wrong type.
  Task<Result<ViewRows>> read(ReadQuery query, auth::Caller caller = internal_caller());
  // Pins all views in one step, so views of one unit are consistent with each other. Each read succeeds or fails separately.
  Task<std::vector<Result<ViewRows>>> read_all(std::vector<ReadQuery> queries, auth::Caller caller);
  // Returns the definition of a dashboard or the results of its queries. Errors: kNotFound, kTopicAuthorizationFailed.
  Task<Result<DashboardRows>> read_dashboard(DashboardQuery query, auth::Caller caller, runtime::StopToken stop);
  // Resolves with the new change number once readers can see a change after `change`. Errors: kDeadlineExceeded, kCancelled.
  Task<Result<uint64_t>> changed(uint64_t change, Deadline deadline, runtime::StopToken stop = {});

  // Returns firings, newest first. If `alert` is empty, returns the firings of all alerts. Errors: kUnavailable.
  Task<Result<std::vector<alert::Firing>>> firings(std::string alert, size_t limit, auth::Caller caller = internal_caller(),
                                                   alert::FiringFilter filter = {});
  // Errors: kNotFound, kUnavailable.
  Task<Result<alert::Firing>> firing(uint64_t id, auth::Caller caller = internal_caller());
  // See status/alert_periods.h.
  Task<Result<std::vector<AlertPeriods>>> periods(PeriodQuery query, auth::Caller caller);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::engine
