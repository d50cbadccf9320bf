// Executes the SHOW statements that report on running objects and jobs, and EXPLAIN of a running object. A caller sees only what
// their permissions allow.
//
// Owner: QueryService, on the engine's shard. It has no state of its own.
#pragma once

#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/statement_result.h"
#include "weir/engine/status/object_warnings.h"

namespace weir::engine {

class ShowStatements {
 public:
  ShowStatements(EngineContext& context, const ObjectStore& store, Privileges& privileges, CurrentReads deployment)
      : context_(context), store_(store), privileges_(privileges), deployment_(deployment) {}

  // SHOW STATISTICS or EXPLAIN.
  Task<Result<StatementResult>> show_steps(const sql::ShowSteps* statement, const auth::Caller* caller);
  Task<Result<StatementResult>> show_status(sql::ShowStatus what, const auth::Caller* caller);
  Task<Result<StatementResult>> show_jobs(const auth::Caller* caller);

 private:
  Task<Result<StatementResult>> show_connectors(const auth::Caller* caller);
  Task<Result<StatementResult>> show_warnings(const auth::Caller* caller);
  Task<Result<StatementResult>> show_watermarks(const auth::Caller* caller);
  Task<Result<StatementResult>> show_waiting_firings(const auth::Caller* caller);

  EngineContext& context_;
  const ObjectStore& store_;
  Privileges& privileges_;
  const CurrentReads deployment_;
  const ObjectWarnings warnings_{context_, store_, privileges_, deployment_};
};

}  // namespace weir::engine
