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

#include "weir/alert/firing.h"
#include "weir/alert/firing_filter.h"
#include "weir/alert/silence.h"
#include "weir/client/cluster.h"
#include "weir/connect/status.h"
#include "weir/engine/engine_options.h"
#include "weir/engine/object_change.h"
#include "weir/engine/result_chunk.h"
#include "weir/streams/job/job_status.h"
#include "weir/streams/memory_budget.h"

namespace weir::sql {
class Catalog;
}

namespace weir::engine {

using runtime::Task;

struct DashboardQuery;  // dashboard_query.h
struct DashboardRows;
struct JobSummaries;  // job_summary.h
struct Request;       // request.h

struct ViewRows {
  columnar::Schema schema;
  std::vector<size_t> key;
  std::vector<std::vector<columnar::Value>> rows;
  streams::Frontier frontier;
  std::string warning = {};                 // why the result is incomplete; one warning per line
  std::shared_ptr<const void> memory = {};  // charges the rows to the memory budget until it is released
};

struct ExecuteOptions {
  std::string unit = {};                  // the text replaces the caller's objects of this unit; empty for no unit
  std::string origin = {};                // the path of the unit's file on the client; empty if unknown
  bool dry_run = false;                   // report what DDL would change, and change nothing
  std::shared_ptr<Request> request = {};  // null if the statement has no session, as in Engine's methods
  bool skips_known_version = false;       // do nothing if the shared catalog has, or has had, this text as a unit
};

struct StatementResult {
  std::string tag;                    // "CREATE MATERIALIZED VIEW", "SELECT 3"
  std::string text;                   // the output of EXPLAIN or SHOW
  std::optional<ViewRows> rows = {};  // the result of SELECT
  std::string warning = {};           // set only for a statement that returns no rows
  // Set in the last result of a DDL script. A script that has no statements but drops objects has one result, with an empty tag.
  std::vector<ObjectChange> changes = {};
  std::string unit = {};
  std::string notice = {};  // remarks that need no action, one per line
};

// The schema for the text of EXPLAIN or SHOW, for clients that expect rows: one column, with one row per line.
columnar::Schema text_columns(std::string_view tag);

struct StatementDescription {
  std::optional<columnar::Schema> columns;  // nullopt if the statement returns no rows
  std::vector<columnar::Type> parameters;
};

// The place of an object in the flow of data.
struct ObjectFlow {
  std::vector<std::string> inputs = {};  // the relations that it reads, including "topics.NAME" and system views
  std::string topic = {};                // that a source or a table reads, or a sink writes
  std::string dead_letter_topic = {};
  bool is_paused = false;
  // Of its own dataflow, which ObjectStatus::job does not tell apart; -1 if it has none.
  int64_t input_rows = -1;  // since its job was opened
  int64_t memory_bytes = -1;
  int64_t spilled_bytes = -1;
};

struct ObjectStatus {
  std::string kind;  // "source", "table", "view", "materialized view", "alert", "sink", "index", "dashboard"
  std::string name;
  std::string unit;
  std::string sql;
  std::string owner = {};  // "User:alice", whose permissions apply; empty if unrestricted
  uint64_t rows = 0;       // the row count of a view
  uint64_t unsent = 0;     // an alert's firings with an unsent message, or a sink's unsent records
  streams::JobStatus job;
  std::vector<std::string> warnings = {};         // why the result is incomplete, worded for the caller (view_warnings.h)
  std::optional<connect::Status> connector = {};  // of a source or a sink that has one
  std::optional<uint64_t> dead_letters = {};      // since startup; nullopt if the object has no dead-letter topic or connector
  ObjectFlow flow = {};
  bool is_paused = false;                     // by ALTER ... PAUSE
  std::vector<alert::Silence> silences = {};  // of an alert: those that have not expired
  // As in JobSummary; empty if the object has no job, or the job has no owner.
  std::string job_name = {};
  std::string job_owner = {};
  bool is_remote = false;  // it has a job that this process does not own

  // Redacts the status for a user who may not see the object's inputs.
  void redact_sources() {
    job.last_bad_record.clear();
    job.failed_topic.clear();
    job.frontier.positions.clear();
    job.issues.clear();
    if (connector) connector->last_error.clear();
    if (connector) connector->warnings.clear();
    if (job.failure) job.failure = Error(job.failure->code(), "stopped; the reason is visible to its owner");
  }
  // Sources, tables and plain views have no state to maintain.
  bool has_job() const { return kind == "materialized view" || kind == "alert" || kind == "sink"; }
};

class Engine {
 public:
  Engine(runtime::Environment& env, client::Cluster& cluster, EngineOptions options);
  ~Engine();

  // Locks the directory and restores its objects. Errors: kLocked, kDiskError, kMalformedFile.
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
  // Reads all views in one step, so views of one unit are consistent with each other. Each read succeeds or fails separately.
  Task<std::vector<Result<ViewRows>>> read_all(std::vector<ReadQuery> queries, auth::Caller caller);
  // Returns the definition of a dashboard or the results of its queries. Errors: kNotFound, kTopicAuthorizationFailed.
  Task<Result<DashboardRows>> read_dashboard(DashboardQuery query, auth::Caller caller);
  // Resolves with the new change number once readers can see a change after `change`. Errors: kDeadlineExceeded, kCancelled.
  Task<Result<uint64_t>> changed(uint64_t change, Deadline deadline, runtime::StopToken stop = {});

  // Returns firings, newest first. If `alert` is empty, returns the firings of all alerts. Errors: kUnavailable.
  Task<Result<std::vector<alert::Firing>>> firings(std::string alert, size_t limit, auth::Caller caller = internal_caller(),
                                                   alert::FiringFilter filter = {});
  // Errors: kNotFound, kUnavailable.
  Task<Result<alert::Firing>> firing(uint64_t id, auth::Caller caller = internal_caller());

 private:
  struct State;
  // `catalog` contains only the objects that are visible to the reader.
  Result<ViewRows> read_local(const ReadQuery& query, const sql::Catalog& catalog) const;
  std::unique_ptr<State> state_;
};

}  // namespace weir::engine
