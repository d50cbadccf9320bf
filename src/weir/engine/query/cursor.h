// A running query whose rows are fetched incrementally. The query waits while its rows are not fetched.
//
// Owner: QueryService, which runs query() in the background and calls end() with the outcome.
//
// Shard: runs on the engine's shard.
#pragma once

#include "weir/engine/prepared_queries.h"
#include "weir/engine/query/query_run.h"
#include "weir/engine/query/row_stream.h"
#include "weir/runtime/event.h"

namespace weir::engine {

class Cursor final : public RowStream {
 public:
  // `queries` holds exactly one SELECT.
  Cursor(runtime::Environment& env, PreparedQueries queries, streams::MemoryLimits limits, bool prefers_log_order);

  const PreparedQueries& queries() const { return queries_; }
  QueryRun& query() { return run_; }
  QueryControl& control() { return control_; }
  // Records the outcome of the query.
  void end(Result<void> ended);

  const RequestPtr& request() const override { return queries_.request; }
  Task<Result<ResultChunk>> fetch(Deadline deadline) override;
  Task<void> close() override;

 private:
  void on_stop();
  // A query with effects, such as pg_sleep, returns its rows only when it has ended.
  bool defers_rows() const { return queries_.request->session.has_effect_call() && !has_ended_.is_set(); }

  runtime::Environment& env_;
  PreparedQueries queries_;
  QueryControl control_;
  QueryRun run_;
  runtime::Event has_ended_;
  Result<void> ended_;
};

}  // namespace weir::engine
