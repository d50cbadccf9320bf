// Executes ad hoc queries and statements that write rows, and manages cursors and subscriptions.
//
// Owner: Engine, on its shard. Call close() before destruction.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "weir/engine/access/access_statements.h"
#include "weir/engine/generic_plan.h"
#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/query/backtest_runner.h"
#include "weir/engine/query/cursor.h"
#include "weir/engine/query/served_views.h"
#include "weir/engine/query/subscription.h"
#include "weir/engine/query/topic_columns.h"
#include "weir/engine/query/topic_scans.h"
#include "weir/engine/status/object_warnings.h"
#include "weir/engine/status/show_statements.h"
#include "weir/engine/table/table_caches.h"
#include "weir/engine/table/table_writer.h"

namespace weir::engine {

// ALTER JOB or RESTORE CATALOG.
bool is_job_statement(const sql::Prepared& statement);

class QueryService final : private SelectRunner {
 public:
  QueryService(EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentReads deployment,
               BacktestRunner& backtests)
      : context_(context), store_(store), privileges_(privileges), deployment_(deployment), backtests_(backtests) {}

  // The result has no statements if the text is DDL. Errors: 0A000 if the text mixes queries and DDL. Also propagates errors from
  // sql::prepare.
  Task<Result<PreparedQueries>> prepare_queries(std::string sql, const auth::Caller* caller, RequestPtr request);
  // `queries` was prepared from `sql`. Errors: 25006 if `sql` would change rows or objects. Also propagates errors from
  // sql::prepare.
  Task<Result<void>> check_read_only(std::string_view sql, const PreparedQueries* queries);
  // `cancel` ends the call with kCancelled, except while it writes rows. Also propagates errors from QueryControl.
  Task<Result<std::vector<StatementResult>>> execute_all(const PreparedQueries* queries, runtime::StopToken cancel = {});

  // As Engine::plan(), for a lookup. The types of the parameters may be unknown. The plan returns at most `rows_max` rows.
  Task<GenericPlanPtr> plan_read(std::string sql, std::vector<columnar::Type> parameters, RequestPtr request,
                                 std::optional<uint64_t> rows_max = {});
  // As Engine::plan(), for a write.
  Task<GenericPlanPtr> plan_write(std::string sql, size_t parameters, RequestPtr request);
  // Executes Request::planned_write. Returns nullopt if nothing was written, and `sql` must be executed instead.
  Task<Result<std::optional<StatementResult>>> execute_planned_write(std::string_view sql, RequestPtr request);

  // These functions are described in engine.h.
  Task<Result<StatementDescription>> describe(std::string sql, std::vector<columnar::Type> parameters, auth::Caller caller,
                                              RequestPtr request);
  Task<Result<FetchedRows>> open_cursor(std::string sql, bool prefers_log_order, Duration max_wait, auth::Caller caller,
                                        RequestPtr request);
  Task<Result<FetchedRows>> fetch(uint64_t id, Duration max_wait) { return fetch(id, max_wait, false); }
  Task<Result<void>> authorize(RequestPtr request);
  Task<void> close_cursor(uint64_t id);

  // Adds the topics to `catalog`. Errors include kTopicAuthorizationFailed.
  // The columns that the stored object `reader` has for a topic take precedence.
  Task<Result<std::vector<streams::SourceDefinition>>> add_topics(std::vector<std::string> relations, sql::Catalog* catalog,
                                                                  const auth::Caller* caller,
                                                                  const sql::Object* reader = nullptr);

  Task<Result<Warnings>> stream_rows(const sql::SelectRows* statement, const PreparedQueries* queries, QueryControl* control,
                                     Consumer consume, bool is_fast) override;
  Task<Result<void>> wait_for_session_writes(std::string table, const Request* request, QueryControl* control) override;
  TableWriter& writer() { return writer_; }
  TableCaches& caches() { return caches_; }

  // Ends all queries.
  Task<void> close();

 private:
  static constexpr int64_t kQueryJobsPerUser = 100;
  static constexpr int64_t kCursorsPerUser = 10'000;

  struct OpenCursor {
    std::shared_ptr<RowStream> rows;  // shared with a fetch that is waiting
    runtime::FairSemaphore::Permit place;
  };

  // These two use the objects that this process knows now.
  Task<Result<PreparedQueries>> prepare_queries_once(std::string sql, const auth::Caller* caller, RequestPtr request);
  Task<Result<StatementDescription>> describe_once(std::string sql, std::vector<columnar::Type> parameters, auth::Caller caller,
                                                   RequestPtr request);
  Task<Result<void>> check_topic(std::string topic, const auth::Caller* caller);
  // The error suggests the closest name that the caller may describe.
  Task<Error> no_such_topic(std::string topic, const auth::Caller* caller);
  Task<Result<ViewRows>> run_select(const sql::SelectRows* statement, const PreparedQueries* queries, QueryControl* control);
  Task<Result<StatementResult>> execute_one(const sql::Prepared* prepared, const PreparedQueries* queries, QueryControl* control);
  Task<Result<StatementResult>> analyze(const sql::AnalyzeQuery* statement, const PreparedQueries* queries,
                                        QueryControl* control);
  // Feeds `query` all inputs of `statement`, which is one of `queries`.
  Task<Result<void>> run(QueryRun* query, const sql::SelectRows* statement, const PreparedQueries* queries,
                         QueryControl* control);
  // Gives `query` the snapshots of those `sources` that have a cache, and removes them from the list.
  Task<void> read_caches(QueryRun* query, const sql::SelectRows* statement, std::vector<streams::SourceDefinition>* sources,
                         uint64_t ticket, QueryControl* control);
  // Reads the topics of `query`, and verifies that those with AS OF are complete.
  Task<Result<void>> read_sources(QueryRun* query, std::vector<streams::SourceDefinition> sources, QueryControl* control);
  // Lets the session functions of `queries` record their effects.
  Task<void> enable_effects(const QueryRun* query, const PreparedQueries* queries);
  // Checks the recorded effects, and waits for the time that pg_sleep requested.
  Task<Result<void>> finish_effects(sql::SessionContext* session, QueryControl* control);
  static Task<void> run_cursor(QueryService* self, Cursor* cursor);
  static Task<void> run_subscription(Subscription* subscription, runtime::FairSemaphore::Permit job);
  Task<Result<FetchedRows>> fetch(uint64_t id, Duration max_wait, bool is_authorized);

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const CurrentReads deployment_;
  BacktestRunner& backtests_;
  SystemViews& system_views_ = deployment_->jobs().system_views();
  AccessStatements access_{context_, store_, privileges_};
  ObjectWarnings warnings_{context_, store_, privileges_, deployment_};
  ShowStatements show_{context_, store_, privileges_, deployment_};
  TopicColumns topic_columns_{context_};
  TopicScans scans_{context_};
  TableCaches caches_{context_, store_};
  TableWriter writer_{context_, deployment_, caches_, *this};
  ServedViews served_{context_, store_, privileges_, deployment_, caches_};
  runtime::FairSemaphore query_jobs_{2 * kQueryJobsPerUser, kQueryJobsPerUser};
  runtime::FairSemaphore open_cursors_{2 * kCursorsPerUser, kCursorsPerUser};
  std::map<uint64_t, OpenCursor> cursors_;
  runtime::TaskGroup tasks_{context_.env.executor};
};

}  // namespace weir::engine
