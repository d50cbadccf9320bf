// The SQL objects that live: sources, views, alerts, and the jobs that keep them up to date.
//
// Owner    node, or `weir sql run`. Shard    its own; others call over (runtime/shard.h) and get values.
// Dir      made with the first object: `objects`, and a directory for each job (streams/job/job.h)
// Units    what was executed together is one unit and one job: its views agree with each other at every read. A unit with a
//          name (a file) is replaced by the next one of that name: views whose plan is unchanged keep their state, others are
//          built beside the old ones and take their place once they have caught up.
// Rights   each call is made for somebody (`who`), and does only what he may: other names than those that he may describe do not
//          exist for him. A job runs with the rights of whoever made its objects, and stands still while one is missing
// Errors   execute: kInvalidArgument with the line, a caret and what was expected; kTopicAuthorizationFailed. Then nothing of the
//          text was done.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/alert/firing.h"
#include "weir/alert/sender.h"
#include "weir/client/cluster.h"
#include "weir/engine/authorizer.h"
#include "weir/engine/cluster_membership.h"
#include "weir/engine/found_rows.h"
#include "weir/engine/object_change.h"
#include "weir/streams/job/job.h"
#include "weir/streams/view/view.h"

namespace weir::sql {
class Catalog;
}

namespace weir::engine {

using runtime::Task;

struct Request;  // request.h

struct EngineOptions {
  std::string dir;
  uint64_t memory_max = 0;  // weir.sql.memory.max
  alert::SenderOptions sender;
  std::optional<ClusterMembership> membership =
      {};                            // the node that it is part of; then names are those of the whole cluster (neighbours.h)
  Authorizer* authorizer = nullptr;  // none: everybody may everything. Outlives the engine
  uint64_t budget_bytes = 0;         // weir.sql.memory.budget, with its default resolved; 0: no limit
  std::map<std::string, std::string> crashed = {};  // object -> reason; open() pauses them
};

struct ViewRows {
  columnar::Schema schema;
  std::vector<size_t> key;
  std::vector<std::vector<columnar::Value>> rows;
  streams::Frontier frontier;
  std::string warning = {};                 // why they are not complete; one warning per line
  std::shared_ptr<const void> memory = {};  // the rows count against the budget while this lives
};

struct ExecuteOptions {
  std::string unit = {};                  // the text replaces the caller's objects of this unit; empty: none
  std::string origin = {};                // the path of the unit's file on the client; empty: unknown
  bool dry_run = false;                   // report what DDL would change, and change nothing
  std::shared_ptr<Request> request = {};  // here and below, null: the statement belongs to no session
};

struct StatementResult {
  std::string tag;                    // "CREATE MATERIALIZED VIEW", "SELECT 3"
  std::string text;                   // of EXPLAIN and SHOW
  std::optional<ViewRows> rows = {};  // of SELECT
  std::string warning = {};           // of one without rows
  // In the last result of a DDL text. A text without statements that changes something has one result, with an empty tag.
  std::vector<ObjectChange> changes = {};
  std::string unit = {};
};

// EXPLAIN and SHOW answer with a text, which clients that want rows get as one column, a row a line.
columnar::Schema text_columns(std::string_view tag);

struct Described {
  std::optional<columnar::Schema> columns;  // none: it gives no rows
  std::vector<columnar::Type> parameters;
};

struct ObjectStatus {
  std::string kind;  // "source", "table", "view", "materialized view", "alert", "sink"
  std::string name;
  std::string unit;
  std::string sql;
  std::string owner = {};  // "User:alice", with whose rights it runs; empty: it may everything
  uint64_t rows = 0;       // of a view
  uint64_t unsent = 0;     // of an alert: firings with a message that is still to be sent; of a sink: records
  streams::JobStatus job;
  std::vector<std::string> warnings = {};  // why its result is not complete, worded for the caller (view_warnings.h)

  // For somebody who may not know what it reads.
  void hide_sources() {
    job.last_bad_record.clear();
    job.failed_topic.clear();
    job.issues.clear();
    if (job.failure) job.failure = Error(job.failure->code(), "stopped; the reason is visible to its owner");
  }
  // Sources, tables and plain views keep nothing up to date.
  bool has_job() const { return kind == "materialized view" || kind == "alert" || kind == "sink"; }
};

class Engine {
 public:
  Engine(runtime::Environment& env, client::Cluster& cluster, EngineOptions options);
  ~Engine();

  // Takes the directory and brings back its objects. Errors: kLocked, kDiskError, kMalformedFile.
  Task<Result<void>> open();
  Task<Result<void>> run(runtime::StopToken stop);

  // Changes what there is, or answers queries: a text does one of both.
  Task<Result<std::vector<StatementResult>>> execute(std::string sql, ExecuteOptions options,
                                                     auth::Caller caller = internal_caller());
  Task<Result<std::vector<StatementResult>>> execute(std::string sql, std::string unit, auth::Caller caller = internal_caller()) {
    return execute(std::move(sql), ExecuteOptions{.unit = std::move(unit)}, std::move(caller));
  }
  // A query whose rows are fetched piece by piece: the first of them. `prefers_log_order`: without ORDER BY, few records come as
  // they lie in their topic; false: as soon as they are found. Errors: kInvalidArgument for what is no query.
  Task<Result<FetchedRows>> open_cursor(std::string sql, bool prefers_log_order, Duration patience = Duration::max(),
                                        auth::Caller caller = internal_caller(), std::shared_ptr<Request> request = {});
  // More of them, as soon as there are some, or nothing after `patience`. Errors: kNotFound once all have come;
  // kTopicAuthorizationFailed, which ends the query, once a permission has been revoked.
  Task<Result<FetchedRows>> fetch(uint64_t cursor, Duration patience = Duration::max());
  // Whether the caller still has the permissions that the query of `request` needs. Errors: kTopicAuthorizationFailed.
  Task<Result<void>> authorize(std::shared_ptr<Request> request);
  // The rest is not wanted.
  Task<void> close_cursor(uint64_t cursor);
  // What the last statement of `sql` would give. Nothing is done. `parameters`: types of $1, $2 ..., or unknown.
  Task<Result<Described>> describe(std::string sql, std::vector<columnar::Type> parameters,
                                   auth::Caller caller = internal_caller(), std::shared_ptr<Request> request = {});
  std::vector<ObjectStatus> objects() const;
  streams::MemoryUsage memory_usage() const;
  Task<std::vector<ObjectStatus>> objects_for(auth::Caller caller);
  // Those that are registered with the cluster now.
  void set_nodes(std::set<BrokerId> nodes);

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
  // Errors: kNotFound (no such view, with the node that has it or the nearest), kInvalidArgument (no such column, a value of
  // another type).
  Task<Result<ViewRows>> read(ReadQuery query, auth::Caller caller = internal_caller());
  // Each by itself, all in one step: views of one unit agree with each other.
  Task<std::vector<Result<ViewRows>>> read_all(std::vector<ReadQuery> queries, auth::Caller caller);
  // Resolves when something that readers see has changed since `change`, with its number. Errors: kDeadlineExceeded, kCancelled.
  Task<Result<uint64_t>> changed(uint64_t change, Deadline deadline, runtime::StopToken stop = {});

  // Newest first; `alert` empty: of all.
  Task<std::vector<alert::Firing>> firings(std::string alert, size_t limit, auth::Caller caller = internal_caller());
  // Errors: kNotFound.
  Task<Result<alert::Firing>> firing(uint64_t id, auth::Caller caller = internal_caller());

 private:
  struct State;
  // `known`: the catalog as the reader may see it.
  Result<ViewRows> read_here(const ReadQuery& query, const sql::Catalog& known) const;
  std::unique_ptr<State> state_;
};

}  // namespace weir::engine
