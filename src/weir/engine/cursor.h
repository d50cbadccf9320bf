// A query whose rows are fetched piece by piece while it runs; it waits when they are not.
//
// Owner    the engine. Shard    the engine's.
// Order    the engine runs query() in the background and tells end(); fetch() as long as there is more; close() before it is
// destroyed
#pragma once

#include "weir/engine/found_rows.h"
#include "weir/engine/prepared_queries.h"
#include "weir/engine/query_run.h"
#include "weir/runtime/event.h"

namespace weir::engine {

class Cursor {
 public:
  // `questions` are of one query.
  Cursor(runtime::Environment& env, PreparedQueries queries, streams::MemoryLimits limits, bool prefers_log_order);

  const PreparedQueries& queries() const { return queries_; }
  QueryRun& query() { return run_; }
  QueryControl& control() { return control_; }
  // Whether fetch() has been called at most once.
  bool is_first_fetch() const { return fetches_ <= 1; }
  // What `run` came to.
  void end(Result<void> ended);
  // Rows as soon as there are some, or it is over, or after `patience`.
  Task<Result<FoundRows>> fetch(Duration patience);
  Task<void> close();

 private:
  void on_stop();
  // A query with effects, such as pg_sleep, returns its rows only when it has ended.
  bool withholds_rows() const { return queries_.request->session.has_effect_call() && !has_ended_.is_set(); }

  runtime::Environment& env_;
  PreparedQueries queries_;
  QueryControl control_;
  QueryRun run_;
  runtime::Event has_ended_;
  Result<void> ended_;
  uint64_t fetches_ = 0;
};

}  // namespace weir::engine
