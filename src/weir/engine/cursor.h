// A query whose rows are fetched piece by piece while it runs; it waits when they are not.
//
// Owner    the engine. Shard    the engine's.
// Order    the engine runs query() in the background and tells end(); fetch() as long as there is more; close() before it is
// destroyed
#pragma once

#include "weir/engine/found_rows.h"
#include "weir/engine/query_run.h"
#include "weir/engine/questions.h"
#include "weir/runtime/event.h"

namespace weir::engine {

class Cursor {
 public:
  // `questions` are of one query.
  Cursor(runtime::Environment& env, Questions questions, streams::MemoryLimits limits, bool is_tidy);

  const Questions& questions() const { return questions_; }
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
  bool withholds_rows() const { return questions_.request->session.has_effect_call() && !has_ended_.is_set(); }

  runtime::Environment& env_;
  Questions questions_;
  QueryControl control_;
  QueryRun run_;
  runtime::Event has_ended_;
  Result<void> ended_;
  uint64_t fetches_ = 0;
};

}  // namespace weir::engine
